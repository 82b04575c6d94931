import type { VolumeId } from '../../../ids.ts';
import type { BackupSchedule, BackupSubject } from '../../../ledger/backups/backup-types.ts';
import { shortBackupId } from '../../../ledger/backups/describe-backup.ts';
import type { Proof } from '../../../ledger/backups/proof-types.ts';
import { type StoredBackup, storedBackups } from '../../../ledger/backups/stored-backups.ts';
import type { View } from '../../../ledger/view.ts';
import { volumesOfSchedule } from '../obstacles.ts';
import { snapshotsOf } from '../../../ledger/backups/snapshots.ts';

/** A volume, a database or the cluster, and the newest backup that one schedule has of it. */
export type ProofTask = {
  readonly subject: BackupSubject;
  /** Null for a dump, and for the cluster. */
  readonly volume: VolumeId | null;
  readonly backup: StoredBackup;
  /** No user has asked for it, so it keeps out of the disk's reserve. */
  readonly isScheduled?: boolean;
};

const RETRY_MS = 3_600_000;
/** A test that is dated further ahead was made under a wrong clock, and must not postpone the next. */
const AHEAD_MS_MAX = 24 * 3_600_000;

export function proofTasks(
  view: View,
  schedule: BackupSchedule,
  now: number,
  stored: readonly StoredBackup[] = storedBackups(view),
): readonly ProofTask[] {
  const { id, subject } = schedule;
  const all = stored.filter((each) => each.schedule.id === id);
  if (subject.type === 'database')
    return all.slice(0, 1).map((backup) => ({ subject, volume: null, backup }));
  const ofVolumes = volumesOfSchedule(view, schedule).flatMap(
    ({ app, volume: { id: volume, name, createdAt } }) => {
      // A volume from the future was made under a wrong clock.
      const since = createdAt > now ? 0 : createdAt;
      const likely = all.filter(
        ({ run, file }) => run.at >= since && file.without?.includes(volume) !== true,
      );
      const backup =
        likely.find((each) => (each.file.gaps ?? 0) === 0 || snapshotsOf(each, volume).length > 0) ??
        likely[0];
      return backup === undefined
        ? []
        : [{ subject: { type: 'volume', app: app.id, name }, volume, backup } as const];
    },
  );
  // A backup that stayed on a host did not reach its target.
  const backup = all.find(({ file }) => file.name !== null || schedule.target.type === 'peer');
  return subject.type === 'cluster' && backup !== undefined
    ? [{ subject, volume: null, backup }, ...ofVolumes]
    : ofVolumes;
}

/** Each test writes an op, so the waits between tests that do not pass grow until they reach `everyMs`. */
export function isProofDue(
  { run, file }: Pick<StoredBackup, 'run' | 'file'>,
  last: Proof | undefined,
  everyMs: number,
  now: number,
): boolean {
  if (last === undefined) return true;
  const ageMs = now - last.at;
  if (ageMs >= everyMs || ageMs < -AHEAD_MS_MAX) return true;
  // The first backup of a new app is nearly empty, and says little about the later ones.
  if (last.outcome === 'passed') return ageMs >= RETRY_MS && file.bytes > 2 * last.backupBytes;
  if (last.outcome === 'failed') {
    if (last.backup === shortBackupId(run)) return false;
    if (last.misses === 1) return true;
  }
  return ageMs >= RETRY_MS * 4 ** (last.misses - 1);
}
