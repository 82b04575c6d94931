import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { INTERNAL_HOST } from '../../../src/names/internal-host.ts';
import { UsageError } from '../line/cli-error.ts';

/** A database server that Kith runs as an app for a built-in provider. */
export type ManagedServer = {
  readonly provider: string;
  /** The folder to deploy, which ships with Kith. */
  readonly source: string;
  /** Builds the value of the provider's `server` setting. */
  readonly address: (password: string, port: number) => string;
};

/** Every server app uses this process type and volume. */
export const SERVER_TYPE = 'server';
export const SERVER_VOLUME = { name: 'data', path: '/app/data' } as const;

const SERVICES = join(import.meta.dirname, '..', '..', '..', 'services');

const SERVERS: readonly ManagedServer[] = [
  {
    provider: 'kith-postgresql',
    source: join(SERVICES, 'postgresql'),
    address: (password, port) => `${at('postgres', password, port)}/postgres`,
  },
  {
    provider: 'kith-redis',
    source: join(SERVICES, 'redis'),
    address: (password, port) => at('redis', password, port),
  },
];

export function mustServer(provider: string): ManagedServer {
  const found = SERVERS.find((server) => server.provider === provider);
  if (found !== undefined) return found;
  const ids = SERVERS.map((server) => server.provider).join(' and ');
  throw new UsageError(`Kith cannot run a server for "${provider}"`, `Supported providers: ${ids}`);
}

/** Hashes the server's source files, to detect a deploy made by a different version of Kith. */
export async function versionOf({ source }: ManagedServer): Promise<string> {
  const hash = createHash('sha256');
  for (const name of (await readdir(source)).sort()) hash.update(await readFile(join(source, name)));
  return hash.digest('hex').slice(0, 40);
}

function at(protocol: string, password: string, port: number): string {
  return `${protocol}://kith:${encodeURIComponent(password)}@${INTERNAL_HOST}:${port}`;
}
