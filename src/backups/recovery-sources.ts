import { locationOfRun, shortBackupId } from '../ledger/backups/describe-backup.ts';
import type { BlobId, PeerId, AddonId } from '../ids.ts';
import type { BackupRun, BackupSchedule, BackupFile } from '../ledger/backups/backup-types.ts';
import { backupsInReach } from '../ledger/reach.ts';
import type { View } from '../ledger/view.ts';
import type { AppVolume } from './obstacles.ts';

/** A run that produced a file. */
export type StoredBackup = {
  readonly schedule: BackupSchedule;
  readonly run: BackupRun;
  readonly file: BackupFile;
};

/** A backup that may hold a volume's files. */
export type VolumeSource = {
  readonly id: string;
  readonly at: number;
  /** The host that keeps it. Null for a bucket. */
  readonly peer: PeerId | null;
  /** A blob if `volumes:backup --peer` made it. */
  readonly stored: StoredBackup | BlobId;
};

/** Newest first. A clock may have been wrong, so no backup is dated after the next one of its schedule. */
export function storedBackups({ backups }: View): readonly StoredBackup[] {
  const nextAt = new Map<string, number>();
  const stored = backups.runs.flatMap((run) => {
    const schedule = backups.schedules.get(run.schedule);
    if (schedule === undefined || run.file === null) return [];
    const at = Math.min(run.at, nextAt.get(schedule.id) ?? Infinity);
    nextAt.set(schedule.id, at);
    return [{ schedule, run: { ...run, at }, file: run.file }];
  });
  return stored.sort((a, b) => b.run.at - a.run.at);
}

/** The host that keeps a backup. Null for a bucket. */
export function keeperOfBackup({ schedule, run }: StoredBackup): PeerId | null {
  const location = locationOfRun(schedule, run);
  return location.type === 's3' ? null : location.peer;
}

/** Backups of the volume and of the whole cluster, newest first. */
export function volumeSources(view: View, { app, volume }: AppVolume): readonly VolumeSource[] {
  const manual = backupsInReach(app)
    .filter(({ name }) => name === volume.name)
    .map(({ id, hlc, peer, archive }) => ({ id, at: hlc.ms, peer, stored: archive }));
  const scheduled = storedBackups(view)
    .filter(({ schedule: { subject } }) =>
      subject.type === 'volume'
        ? subject.app === app.id && subject.name === volume.name
        : subject.type === 'cluster',
    )
    .map((stored) => ({
      id: shortBackupId(stored.run),
      at: stored.run.at + (stored.file.online?.find((each) => each.volume === volume.id)?.afterMs ?? 0),
      peer: keeperOfBackup(stored),
      stored,
    }));
  return [...manual, ...scheduled].sort((a, b) => b.at - a.at);
}

/** Backups of one database, newest first. */
export function databaseBackups(view: View, addon: AddonId): readonly StoredBackup[] {
  return storedBackups(view).filter(
    ({ schedule: { subject } }) => subject.type === 'database' && subject.addon === addon,
  );
}
