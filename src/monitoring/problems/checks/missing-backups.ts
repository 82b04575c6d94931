import { isOnRemovedHost } from '../../../api/data/backup.ts';
import { ABSENCE_TEXTS } from '../../../ledger/backups/absences.ts';
import { backupRunsOf } from '../../../ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../../ledger/backups/backup-types.ts';
import { hostOfTarget, shortBackupId } from '../../../ledger/backups/describe-backup.ts';
import type { View } from '../../../ledger/view.ts';
import type { MissingBackups } from '../kinds/volumes.ts';

/** Null if all backups of the schedule are in their place. A removed host has its own problem. */
export function missingBackups(view: View, { id, target }: BackupSchedule): MissingBackups | null {
  const stored = backupRunsOf(view, id).filter(({ file }) => file !== null);
  const missing = stored.filter((run) => run.missing !== undefined);
  const absence = missing[0]?.missing;
  if (absence === undefined || isOnRemovedHost(view, hostOfTarget(target))) return null;
  return {
    ids: missing.map(shortBackupId),
    total: stored.length,
    cause: ABSENCE_TEXTS[absence],
    isAway: absence === 'away',
  };
}
