/*
 * A restore point can keep a volume's snapshot in the repository of the cluster's backups. The snapshot is recorded under
 * a schedule for that volume alone, which has ended from the start and so never runs by itself. All code
 * therefore sees a backup of one volume: with that app's permissions, and never a backup of the cluster.
 */
import type { AppId, VolumeId } from '../../ids.ts';
import type { View } from '../view.ts';
import type { BackupRun, BackupSchedule, BackupsView } from './backup-types.ts';

export function isPointSchedule({ isForPoints }: BackupSchedule): boolean {
  return isForPoints === true;
}

export function pointSchedules({ schedules }: BackupsView): readonly BackupSchedule[] {
  return [...schedules.values()].filter(isPointSchedule);
}

/** All runs but the restore points of other volumes, which share a repository with this one and are no use as a parent. */
export function withoutOthersPoints(
  { apps, backups }: View,
  { app, volume }: { readonly app: AppId; readonly volume: VolumeId },
): readonly BackupRun[] {
  const name = apps.get(app)?.volumes.get(volume)?.name;
  const others = pointSchedules(backups).filter(
    ({ subject }) => subject.type !== 'volume' || subject.app !== app || subject.name !== name,
  );
  return backups.runs.filter((run) => !others.some(({ id }) => id === run.schedule));
}
