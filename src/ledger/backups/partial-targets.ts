import { activeBackupSchedules } from './backup-duties.ts';
import type { BackupSchedule, BackupTarget } from './backup-types.ts';
import { isSamePlace } from './describe-backup.ts';
import type { View } from '../view.ts';

/** `schedules` are the active ones that write there. */
export type PartialTarget = { readonly target: BackupTarget; readonly schedules: readonly BackupSchedule[] };

/** The targets outside the cluster that get volumes or databases, but not the apps and keys that a new host needs to use them. */
export function partialTargets(view: View): readonly PartialTarget[] {
  const outside = activeBackupSchedules(view).filter(({ target }) => target.type !== 'peer');
  return outside.flatMap((first) => {
    const schedules = outside.filter(({ target }) => isSamePlace(target, first.target));
    const isPartial = schedules[0] === first && schedules.every(({ subject }) => subject.type !== 'cluster');
    return isPartial ? { target: first.target, schedules } : [];
  });
}

/** Whether `kith cluster:restore` finds a backup of the cluster in that target. */
export function hasClusterBackup({ backups }: View, target: BackupTarget): boolean {
  return backups.runs.some(({ schedule: id, file, missing }) => {
    const schedule = file?.name == null || missing !== undefined ? undefined : backups.schedules.get(id);
    return schedule?.subject.type === 'cluster' && isSamePlace(schedule.target, target);
  });
}
