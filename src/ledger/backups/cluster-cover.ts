/* What the backups of the cluster hold of one volume. */
import { activeBackupSchedules, backupRunsOf } from './backup-duties.ts';
import type { BackupRun, BackupSchedule } from './backup-types.ts';
import { failedCheck } from './failed-backups.ts';
import { standingOf } from './proofs.ts';
import type { View } from '../view.ts';
import type { OwnedVolume } from '../volumes/tied-volumes.ts';

/** The cluster's schedules that include the volume, without those that are known to be damaged. */
export function coveringSchedules(view: View, owned: OwnedVolume): readonly BackupSchedule[] {
  const subject = { type: 'volume', app: owned.app.id, name: owned.volume.name } as const;
  return activeBackupSchedules(view).filter(
    (each) =>
      each.subject.type === 'cluster' &&
      each.without?.some(({ app, name }) => app === subject.app && name === subject.name) !== true &&
      failedCheck(view, each) === null &&
      standingOf(view, each.id, subject)?.failed == null,
  );
}

/** The backups of such a schedule that reached its target and surely have the volume, newest first. */
export function runsWith(view: View, { id }: BackupSchedule, { volume }: OwnedVolume): readonly BackupRun[] {
  return backupRunsOf(view, id).filter(({ file, at, error, missing }) => {
    if (file?.name == null || missing !== undefined || file.without?.includes(volume.id) === true)
      return false;
    const hasSnapshot = file.snapshots?.list.some((each) => each.volume === volume.id) === true;
    return hasSnapshot || (error === null && at >= volume.createdAt);
  });
}

export function isInClusterBackup(view: View, owned: OwnedVolume): boolean {
  return coveringSchedules(view, owned).some((each) => runsWith(view, each, owned).length > 0);
}
