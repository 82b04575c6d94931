import { mustFindApp } from '../../../../src/api/app.ts';
import { serverSlug } from '../../../../src/databases/servers.ts';
import { RESERVE_MIB, scratchMiB } from '../../../../src/history/rollback-room.ts';
import { SEGMENT_BYTES } from '../../../../src/history/wal.ts';
import type { Replay } from '../../../../src/interfaces/history.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import { backupScript } from '../../online-backup.ts';
import { Program, type Running } from '../../program.ts';
import { startBesideServer } from '../../server-dyno.ts';
import { rolesOf } from '../postgres-roles.ts';

const NEWLINE = 0x0a;

/** Runs `services/backups/rollback`. Its dyno and files go away when this peer stops reading, also by a crash. */
export async function* replayInScratch(
  localPeer: LocalPeer,
  replay: Replay,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { server, span, input, hosts } = replay;
  const app = mustFindApp(localPeer.view(), server);
  const then = span.release === null ? undefined : app.releases.get(span.release);
  // Only the stack from before an upgrade has the old major version.
  const release =
    then === undefined || then.slug?.stack === serverSlug(app)?.stack ? {} : { release: then.id };
  const request = {
    app: server,
    type: 'rollback',
    peers: hosts,
    env: scratchEnvironment(replay),
    ...release,
  };
  const start = async (): Promise<Running> =>
    startBesideServer(localPeer, request, await backupScript('rollback'));
  const broken = new AbortController();
  const program = await Program.start('The rollback', start, AbortSignal.any([signal, broken.signal]));
  // Incomplete input must never count as the end of the WAL.
  program.take(input).catch((error: unknown) => broken.abort(error));
  let hasBegun = false;
  for await (const chunk of program.output()) {
    const first: number = hasBegun ? 0 : chunk.findIndex((byte) => byte !== NEWLINE);
    hasBegun = first >= 0;
    if (hasBegun) yield chunk.subarray(first);
  }
}

function scratchEnvironment({ span, addon, at }: Replay): Record<string, string> {
  return {
    MAJOR: String(span.major),
    BASE_BYTES: String(span.baseBytes),
    NEEDED_MIB: String(scratchMiB(span)),
    RESERVE_MIB: String(RESERVE_MIB),
    FIRST_SEGMENT: String(span.start / SEGMENT_BYTES),
    TIMELINE: String(span.timeline),
    TIMELINE_HISTORY: span.lineage,
    TARGET: new Date(at + span.skewMs).toISOString().replace('T', ' ').replace('Z', '+00'),
    DATABASE: rolesOf(addon).owner,
  };
}
