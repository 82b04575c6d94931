/* restic reads only what differs from a parent snapshot. Inode numbers mean nothing on another host, so each host needs its own. */
import type { PeerId, VolumeId } from '../../ids.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupFile, BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { fileOfSnapshot, repositoryOfFile } from '../../ledger/backups/snapshots.ts';
import type { View } from '../../ledger/view.ts';

/** A smaller volume is read in seconds, which is not worth a pause of its app. */
const LARGE_BYTES = 1024 ** 3;

/** The snapshots of a volume that a host has made, newest first. */
export function snapshotsBy(
  runs: readonly BackupRun[],
  repository: string,
  volume: VolumeId,
  host: PeerId,
): readonly BackupFile[] {
  return runs
    .flatMap(({ file, peer }) => {
      if (file === null || repositoryOfFile(file) !== repository) return [];
      if (file.snapshots === undefined) return peer === host ? file : [];
      return file.snapshots.list
        .filter((each) => each.volume === volume && each.peer === host)
        .map((each) => fileOfSnapshot({ ...file, name: repository }, each));
    })
    .sort((a, b) => (b.restic?.treeAt ?? 0) - (a.restic?.treeAt ?? 0));
}

/**
 * Whether the next backup would push out the last snapshot that a large volume's own host has made. That host must then
 * make this one, or it would read the whole volume on a night when the live copy's host is off.
 */
export function isLastParent(
  view: View,
  schedule: BackupSchedule,
  volume: VolumeId,
  writer: PeerId,
): boolean {
  const { id, keep, repository = '' } = schedule;
  const kept = backupRunsOf(view, id).filter(({ error, point }) => error === null && point === undefined);
  const hasParent = (runs: readonly BackupRun[]): boolean =>
    snapshotsBy(runs, repository, volume, writer).some(({ bytes }) => bytes >= LARGE_BYTES);
  return keep > 1 && hasParent(kept) && !hasParent(kept.slice(0, keep - 1));
}
