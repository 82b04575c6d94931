import { mustFindApp } from '../../../../../src/api/app.ts';
import { scratchMiB } from '../../../../../src/data/wal-history/rollback-room.ts';
import { SEGMENT_BYTES } from '../../../../../src/data/wal-history/wal.ts';
import type { Replay } from '../../../../../src/interfaces/history.ts';
import type { LocalPeer } from '../../../../../src/interfaces/local-peer.ts';
import { backupScript } from '../../online-backup.ts';
import type { Running } from '../../program.ts';
import { dumpInScratch } from '../../scratch-dyno.ts';
import { startBesideServer } from '../../server-dyno.ts';
import { rolesOf } from '../postgres-roles.ts';
import { currentSlug } from '../../../../../src/ledger/releases/current-release.ts';
import { FLOOR_MIB } from '../../../../../src/lib/limits/disk-need.ts';

/** Runs `services/backups/rollback`. */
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
    then === undefined || then.slug?.stack === currentSlug(app)?.stack ? {} : { release: then.id };
  const request = {
    app: server,
    type: 'rollback',
    peers: hosts,
    env: scratchEnvironment(replay),
    ...release,
  };
  const start = async (): Promise<Running> =>
    startBesideServer(localPeer, request, await backupScript('rollback'));
  yield* dumpInScratch('The rollback', start, input, signal);
}

function scratchEnvironment({ span, addon, at }: Replay): Record<string, string> {
  return {
    SOURCE: 'history',
    MAJOR: String(span.major),
    BASE_BYTES: String(span.baseBytes),
    NEEDED_MIB: String(scratchMiB(span)),
    RESERVE_MIB: String(FLOOR_MIB),
    FIRST_SEGMENT: String(span.start / SEGMENT_BYTES),
    TIMELINE: String(span.timeline),
    TIMELINE_HISTORY: span.lineage,
    TARGET: new Date(at + span.skewMs).toISOString().replace('T', ' ').replace('Z', '+00'),
    DATABASE: rolesOf(addon).owner,
  };
}
