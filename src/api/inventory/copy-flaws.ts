import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { failedCheck } from '../../ledger/backups/failed-backups.ts';
import type { StoredBackup } from '../../ledger/backups/stored-backups.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { nextTick, parseSchedule } from '../../dynos/schedule/schedule.ts';
import type { Scene } from '../survival/app-losses.ts';
import type { Held, HeldCopy } from './holdings.ts';
import { testRestoreOf } from './test-restores.ts';

/** Time for a long backup and its retries. */
const LATE_MS = 6 * 3_600_000;

/** Each completes "…, but". */
export const FLAWS = {
  damaged: 'it is damaged',
  unrestorable: 'its test restore failed',
  unrenewed: 'no schedule renews it',
  unreachable: 'that host is not reachable',
  failing: 'the latest attempt failed',
  overdue: 'the next one is overdue',
  behind: 'it has fallen behind',
  incomplete: 'it lacks some files',
} as const;

export type Flaw = keyof typeof FLAWS;

/** The copy is known to be bad, and not only old or out of reach. */
export function isBroken(flaw: Flaw | null): boolean {
  return flaw === 'damaged' || flaw === 'unrestorable';
}

/** The main reason not to rely on a complete copy. */
export function flawOf(scene: Scene, holding: Held, copy: HeldCopy): Flaw | null {
  if (copy.kind === 'manual') return 'unrenewed';
  if (testRestoreOf(scene.view, holding, copy, 'failed') !== null) return 'unrestorable';
  const flaw = copy.kind === 'scheduled' ? backupFlaw(scene, holding, copy.stored) : null;
  if (flaw !== null) return flaw;
  if (holding.hostFolder !== undefined && copy.kind === 'scheduled') {
    if (scene.view.backedUpFolders?.has(holding.hostFolder) !== true) return 'unrenewed';
    if (copy.mayLack === true) return 'incomplete';
  }
  if (copy.peer !== null && !scene.running.some(({ peer }) => peer === copy.peer)) return 'unreachable';
  if (copy.kind !== 'live' || holding.store === null) return null;
  const status = mirrorStatus(scene.peers, holding.store.volume);
  if (status?.isDamaged === true) return 'damaged';
  return status?.isCurrent === true && !status.hasLostRounds ? null : 'behind';
}

function backupFlaw({ view, now }: Scene, { store }: Held, { schedule, run }: StoredBackup): Flaw | null {
  if (failedCheck(view, schedule) !== null) return 'damaged';
  const isActive = activeBackupSchedules(view).some(({ id }) => id === schedule.id);
  const isLeftOut = schedule.without?.some(
    ({ app, name }) => app === store?.app.id && name === store.volume.name,
  );
  if (!isActive || isLeftOut === true) return 'unrenewed';
  // A wrong clock dated it, so its age is unknown.
  if (run.at - now > LATE_MS) return 'overdue';
  const [last] = backupRunsOf(view, schedule.id);
  const failure = last?.file === null && last.serial > run.serial ? 'failing' : null;
  if (now - run.at <= LATE_MS) return failure;
  const dueAt = nextTick(parseSchedule(schedule.cron, schedule.zone), run.at) ?? Infinity;
  return now - dueAt > LATE_MS ? 'overdue' : failure;
}
