import type { BackupResource, BackupScheduleResource } from '../../../src/api/data/backup.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import type { LabHost } from '../host.ts';
import { until } from '../until.ts';
import type { FilesLab } from './files-lab.ts';
import { checkFolders, foldersOf, mustBeSound } from './folders.ts';

const SPARE_APP = 'restored';

/** Schedules restic backups of the volume, and waits until the target has one. Returns the schedule's id. */
export async function schedule(files: FilesLab, target: LabHost, withinMs?: number): Promise<string> {
  const list = (): Promise<readonly BackupResource[]> => files.sound.api('GET', '/kith/backups');
  const args = ['volume', 'data', '--to', target.name, '--engine', 'restic', '--json'];
  const { id } = JSON.parse(await files.kith('backups:schedule', ...args)) as BackupScheduleResource;
  const find = async (): Promise<BackupResource | undefined> =>
    (await list()).find((each) => each.schedule === id);
  const { error } = await until('the first backup', find, 500, withinMs);
  if (error !== null) throw new Error(`The first backup failed: ${error}`);
  return id;
}

/** Returns the backup's id. */
export async function backUp(files: FilesLab, scheduleId: string, withinMs?: number): Promise<string> {
  files.note('A backup starts');
  const { id, error } = await files.sound.api<BackupResource>(
    'POST',
    `/kith/backup-schedules/${scheduleId}/backups`,
    undefined,
    withinMs,
  );
  if (error !== null) throw new Error(`The backup failed: ${error}`);
  return id;
}

/** Restores a backup into another app. It must be sound, and have these rows. */
export async function mustRestore(
  { sound: host }: FilesLab,
  backup: string,
  rows: readonly string[],
): Promise<void> {
  await host.api('POST', '/apps', { name: SPARE_APP });
  const { id } = await host.api<VolumeResource>('POST', `/kith/apps/${SPARE_APP}/volumes`, {
    name: 'data',
    peer: host.name,
  });
  const empty = await until('the empty volume', () => foldersOf(host, id)[0]);
  await host.kith('backups:restore', backup, '--into', `${SPARE_APP}/data`, '--confirm', SPARE_APP);
  const checked = await checkFolders(...foldersOf(host, id).filter((folder) => folder !== empty));
  mustBeSound(`Backup ${backup}`, checked);
  const { size } = new Set(rows).difference(new Set(checked.ids));
  if (size > 0) throw new Error(`Backup ${backup} lacks ${size} rows from before its start`);
  await host.api('DELETE', `/kith/apps/${SPARE_APP}/volumes/data`);
  await host.api('DELETE', `/apps/${SPARE_APP}`);
}
