import type { BlobId, VolumeId } from '../../ids.ts';
import { BACKUP_ERROR_LENGTH_MAX } from '../../ledger/backups/backup-bodies.ts';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import type { BackupFile } from '../../ledger/backups/backup-types.ts';
import { snapshotBytes } from '../../ledger/backups/snapshots.ts';
import type { View } from '../../ledger/view.ts';
import { lostMountsFault } from '../../ledger/folders/mount-advice.ts';
import type { FoundBackup } from './inherit-target.ts';
import { allVolumes, isAmong, missingBlobs } from './obstacles.ts';

type Contents = {
  /** The volumes in the archive itself. */
  readonly inline: ReadonlyMap<VolumeId, unknown>;
  readonly hasBlob: (id: BlobId) => boolean;
};

/** The ledger in a backup of the cluster is older than that backup's outcome, so its size and gaps come from its contents. */
export function foundClusterBackup(
  view: View,
  at: number,
  archive: BackupFile,
  { inline, hasBlob }: Contents,
): FoundBackup {
  const { repository, list = [] } = archive.snapshots ?? {};
  const unwanted = activeBackupSchedules(view)
    .filter((each) => repository === undefined || each.repository === repository)
    .flatMap((each) => each.without ?? []);
  const absent = allVolumes(view).filter(
    ({ volume: { id } }) => !inline.has(id) && !list.some(({ volume }) => volume === id),
  );
  const without = absent.filter((each) => isAmong(each, unwanted)).map(({ volume }) => volume.id);
  const gaps = [
    ...absent
      .filter((each) => !isAmong(each, unwanted))
      .map(({ app, volume }) => `The backup lacks the volume "${volume.name}" of "${app.name}"`),
    // The slugs in a repository have not been read yet.
    ...(repository === undefined ? missingBlobs(view, (id) => !hasBlob(id), false) : []),
  ];
  const lostMounts = (archive.snapshots?.folders ?? []).flatMap(({ name, lostMounts: lost = [] }) =>
    lost.length === 0
      ? []
      : lostMountsFault(
          name,
          lost.map(({ path }) => path),
        ),
  );
  return {
    subject: { type: 'cluster' },
    at,
    file: {
      ...archive,
      bytes: archive.bytes + snapshotBytes(archive.snapshots),
      gaps: gaps.length,
      ...(without.length > 0 && { without }),
    },
    error: [...gaps, ...lostMounts].join('. ').slice(0, BACKUP_ERROR_LENGTH_MAX) || null,
  };
}
