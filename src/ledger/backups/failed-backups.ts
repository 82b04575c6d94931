import type { Problem } from '../../examination.ts';
import type { View } from '../view.ts';
import { activeBackupSchedules, backupRunsOf } from './backup-duties.ts';
import { backupSubjectText, backupTargetText } from './describe-backup.ts';
import type { BackupSchedule } from './backup-types.ts';

export const VERSIONS_HINT = 'Give the bucket a lifecycle rule that deletes old versions, unless it has one';

/** Findings about each schedule's latest backup and check. */
export function backupProblems(view: View): readonly Problem[] {
  return activeBackupSchedules(view).flatMap((schedule) => [...problemsOf(view, schedule)]);
}

/** What the latest check of a schedule's repository found, or null. */
export function failedCheck({ backups }: View, { id, repository }: BackupSchedule): string | null {
  const check = backups.checks.get(id);
  return check !== undefined && check.repository === repository ? check.error : null;
}

function* problemsOf(view: View, schedule: BackupSchedule): Generator<Problem> {
  const { id, subject, target } = schedule;
  const [last] = backupRunsOf(view, id);
  const backup = `The backup of ${backupSubjectText(view, subject)} to ${backupTargetText(view, target)}`;
  const damage = failedCheck(view, schedule);
  if (target.type !== 's3' && view.members.get(target.peer)?.state === 'removed')
    yield {
      id: 'backup_target_removed',
      severity: 'warning',
      message: `${backup} has lost its target, because that host was removed`,
      hint: `Schedule it to another target, then run \`kith backups:unschedule ${id}\``,
      remedy: { type: 'end_schedule', schedule: id },
    };
  if (last?.error != null)
    yield {
      id: 'backup_failed',
      severity: 'warning',
      message: `${backup} failed: ${last.error}`,
      hint: `Fix the cause, then run \`kith backups:run ${id}\``,
      remedy: { type: 'run_backup', schedule: id },
    };
  if (damage !== null)
    yield {
      id: 'backup_check_failed',
      severity: 'warning',
      message: `${backup} failed its check: ${damage}`,
      hint: `Check again with \`kith backups:run ${id}\`. To start a new repository, run \`kith backups:unschedule ${id}\` and schedule it again`,
      remedy: { type: 'run_backup', schedule: id },
    };
  if (last?.file?.isVersioned === true)
    yield {
      id: 'bucket_versioned',
      severity: 'info',
      message: `${backup} is in a bucket that keeps deleted files, so --keep frees no space`,
      hint: VERSIONS_HINT,
    };
}
