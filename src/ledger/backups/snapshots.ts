import type { VolumeId } from '../../ids.ts';
import type { BackupFile, Snapshot, Snapshots } from './backup-types.ts';
import type { StoredBackup } from './stored-backups.ts';

/**
 * The snapshots in a backup of the cluster, newest first, each in the form of a restic backup.
 * @param volume null for the blobs
 */
export function snapshotsOf(
  { schedule, run, file }: StoredBackup,
  volume: VolumeId | null,
  kind: 'list' | 'between' = 'list',
): readonly StoredBackup[] {
  const { repository: name = '', [kind]: list = [] } = file.snapshots ?? {};
  return list
    .filter((each) => each.volume === volume)
    .map((each) => ({
      schedule,
      run: { ...run, at: each.at },
      file: fileOfSnapshot({ name, passphrase: file.passphrase }, each),
    }));
}

/** All that a backup keeps in its repository, whole or partial. */
export function allSnapshots({ list, between = [], ledger, folders = [] }: Snapshots): readonly Snapshot[] {
  return [...list, ...between, ...folders, ...(ledger === undefined ? [] : [ledger])];
}

export function fileOfSnapshot(
  { name, passphrase }: Pick<BackupFile, 'name' | 'passphrase'>,
  { id, bytes, restic }: Snapshot,
): BackupFile {
  return { name, sha256: id, bytes, restic, passphrase };
}

/** The restic repository that has a backup's data, or null. */
export function repositoryOfFile({ name, restic, snapshots }: BackupFile): string | null {
  return snapshots?.repository ?? (restic === undefined ? null : name);
}

/** Counts each volume once. */
export function snapshotBytes(snapshots: Snapshots | undefined): number {
  const volumes = new Map(snapshots?.list.map((each) => [each.volume, each]));
  return [...volumes.values(), ...(snapshots?.folders ?? [])].reduce(
    (sum, { bytes }) => sum + bytes,
    snapshots?.ledger?.bytes ?? 0,
  );
}
