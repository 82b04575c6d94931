import { SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import type { KeptSource } from '../../../src/interfaces/kept-data.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { backupScript } from './online-backup.ts';
import { rolesOf } from './postgres/postgres-roles.ts';
import { Program, type Running } from './program.ts';
import { startBesideServer } from './server-dyno.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';

const NEWLINE = 0x0a;

/** Feeds a scratch server, and streams its dump. Its dyno and files go away when this peer stops reading, also by a crash. */
export async function* dumpInScratch(
  name: string,
  start: () => Promise<Running>,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const broken = new AbortController();
  const program = await Program.start(name, start, AbortSignal.any([signal, broken.signal]));
  // Incomplete input must never count as the end of the data.
  program.take(input).catch((error: unknown) => broken.abort(error));
  let hasBegun = false;
  for await (const chunk of program.output()) {
    const first: number = hasBegun ? 0 : chunk.findIndex((byte) => byte !== NEWLINE);
    hasBegun = first >= 0;
    if (hasBegun) yield chunk.subarray(first);
  }
}

export function dumpKept(
  localPeer: LocalPeer,
  { server: app, engine, addon, input, sizeMiB, hosts: peers }: KeptSource,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const isRedis = engine === 'redis';
  const env = {
    SOURCE: 'kept',
    DATABASE: isRedis ? addon : rolesOf(addon).owner,
    NEEDED_MIB: String(sizeMiB),
    RESERVE_MIB: String(FLOOR_MIB),
  };
  // Redis needs memory for all its data.
  const size = isRedis ? localPeer.view().apps.get(app)?.formation.get(SERVER_TYPE)?.size : undefined;
  const start = async (): Promise<Running> =>
    startBesideServer(
      localPeer,
      { app, type: 'kept', peers, env },
      await backupScript(isRedis ? 'kept-redis' : 'rollback'),
      size,
    );
  return dumpInScratch('Opening the kept data', start, input, signal);
}
