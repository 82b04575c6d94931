import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describeData } from '../../../../src/api/survival/describe-loss.ts';
import { Client } from '../../api/client.ts';
import { resolveEndpoint } from '../../api/endpoint.ts';
import { CliError } from '../../line/cli-error.ts';
import type { World } from '../../line/world.ts';
import { peerPath } from '../peers.ts';

const ASK = { timeoutMs: 10_000 };

/** Names the volumes and databases in a data directory. Without its agent, only their folders are known. */
export async function describeLocalData(
  world: Pick<World, 'env' | 'stderr' | 'now'>,
  dir: string,
): Promise<readonly string[]> {
  // KITH_HOST or a saved login would describe another host.
  const api = new Client(resolveEndpoint({ host: undefined, data: dir }, world.env), world);
  try {
    const { id } = await api.get(peerPath('~'), ASK);
    const own = (await api.get('/kith/losses', ASK)).find(({ peer }) => peer.id === id);
    if (own !== undefined)
      return own.data.map(describeData).map(({ subject, text }) => `${subject}: ${text}`);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
  }
  const names = await readdir(join(dir, 'volumes')).catch((): string[] => []);
  const folders = names.filter((name) => !name.startsWith('.')).map((name) => join(dir, 'volumes', name));
  return folders.length === 0
    ? []
    : ['The agent cannot name its volumes and databases now. They are in:', ...folders];
}
