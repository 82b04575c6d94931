import type { View } from '../view.ts';
import { activeBackupSchedules } from './backup-duties.ts';
import { isOfficeTarget } from './backup-sites.ts';
import type { BackupSchedule, FolderSnapshot } from './backup-types.ts';
import { fileOfSnapshot } from './snapshots.ts';
import { type StoredBackup, storedBackups } from './stored-backups.ts';

/** A host folder's part of a backup of the cluster, in the form of a restic backup. */
export type FolderBackup = StoredBackup & { readonly snapshot: FolderSnapshot };

/** A library may be far too large for a target that the policy or an office has chosen. */
export function takesFolders({ subject, repository, isInherited, target }: BackupSchedule): boolean {
  return (
    subject.type === 'cluster' && repository !== undefined && isInherited !== true && !isOfficeTarget(target)
  );
}

export function folderSchedules(view: View): readonly BackupSchedule[] {
  return activeBackupSchedules(view).filter(takesFolders);
}

/**
 * Newest first.
 * @param name null for all folders
 */
export function folderBackups(view: View, name: string | null): readonly FolderBackup[] {
  return storedBackups(view).flatMap(({ schedule, run, file: { snapshots, passphrase } }) =>
    (snapshots?.folders ?? [])
      .filter((snapshot) => name === null || snapshot.name === name)
      .map((snapshot) => ({
        schedule,
        run,
        file: fileOfSnapshot({ name: snapshots?.repository ?? null, passphrase }, snapshot),
        snapshot,
      })),
  );
}
