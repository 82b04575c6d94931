import type { AddonId, PeerId } from '../../ids.ts';
import type { View } from '../view.ts';
import type { BackupFile, BackupRun, BackupSchedule } from './backup-types.ts';
import { hostOfTarget, locationOfRun } from './describe-backup.ts';
import { standsFor } from '../apps/trash/heirs.ts';

/** A run that produced a file. */
export type StoredBackup = {
  readonly schedule: BackupSchedule;
  readonly run: BackupRun;
  readonly file: BackupFile;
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

/** The host that keeps a backup. Null for a bucket or a backup site. */
export function keeperOfBackup({ schedule, run }: StoredBackup): PeerId | null {
  return hostOfTarget(locationOfRun(schedule, run));
}

/** Backups of one database, newest first. */
export function databaseBackups(view: View, addon: AddonId): readonly StoredBackup[] {
  return storedBackups(view).filter(
    ({ schedule: { subject } }) => subject.type === 'database' && standsFor(view, addon, subject),
  );
}
