import { leftovers, type Leftover } from '../../src/data/backups/review-backups.ts';
import type { Backups } from '../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { hostOfTarget, locationOfRun } from '../../src/ledger/backups/describe-backup.ts';
import { isRehearsal } from '../../src/ledger/settings/standing.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';
import type { Collector } from './collector.ts';
import { isSpared } from '../../src/ledger/backups/spared-targets.ts';

/** An upgraded cluster may end thousands of apps at once, and other writes must get their turn. */
const ENDS_PER_WRITE = 100;

type Parts = {
  readonly localPeer: LocalPeer;
  readonly backups: Pick<Backups, 'destroy' | 'release'>;
  readonly collector: Pick<Collector, 'include' | 'dueEnds'>;
  readonly chores: Chores;
};

/** After each collection, ends the apps whose time is over, and deletes the backups that end with them. */
export function endApps(parts: Parts): void {
  const { localPeer, collector, chores } = parts;
  const chore = chores.keep({
    name: 'delete what is left of destroyed apps',
    withinMs: UNTIL_STUCK,
    async run(signal) {
      const ends = collector.dueEnds;
      for (let at = 0; at < ends.length; at += ENDS_PER_WRITE)
        await localPeer.command({ type: 'app.end', ends: ends.slice(at, at + ENDS_PER_WRITE) }, BY_KITH);
      const failures = new Map<string, unknown>();
      for (const leftover of leftovers(localPeer.view())) {
        signal.throwIfAborted();
        const { id } = leftover.schedule;
        if (!failures.has(id) && isOwn(localPeer, leftover))
          await remove(parts, leftover).catch((error: unknown) => failures.set(id, error));
      }
      if (failures.size > 0) throw failures.values().next().value;
    },
  });
  // A collection must not wait for this. On a full disk, these ops need the room that it makes.
  collector.include({ collect: () => Promise.resolve(chore.wake()) });
}

/** Each host deletes the backups that it keeps. One live host deletes all others. */
function isOwn(localPeer: LocalPeer, { schedule, run }: Leftover): boolean {
  const view = localPeer.view();
  if ((schedule.target.type !== 'peer' && isRehearsal(view)) || isSpared(view, schedule.target)) return false;
  const keeper = hostOfTarget(run === null ? schedule.target : locationOfRun(schedule, run));
  if (keeper !== null && view.members.get(keeper)?.state !== 'removed') return keeper === localPeer.self;
  return localPeer.peers().every(({ peer, verdict }) => verdict !== 'alive' || peer >= localPeer.self);
}

async function remove({ localPeer, backups }: Parts, { schedule, run }: Leftover): Promise<void> {
  if (run === null) {
    const retired = { ...schedule, isEnded: true, isRetired: true } as const;
    await localPeer.command({ type: 'backup.schedule', schedule: retired, isByPolicy: true }, BY_KITH);
    backups.release(schedule);
  } else if (run.file === null) await localPeer.command({ type: 'backup.forget', run: run.id }, BY_KITH);
  else await backups.destroy({ schedule, run, file: run.file });
}
