import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupResource, BackupScheduleResource } from '../../../src/api/data/backup.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { must, run } from '../../lib/kith.ts';
import { foldersOf } from '../../netlab/files/folders.ts';
import type { Lab } from '../../netlab/lab.ts';
import { until } from '../../netlab/until.ts';
import { PHOTOS, untilCurrent, WORK_MS } from './furnish.ts';
import { cpuSecondsOf } from './meter.ts';

const PHOTO_BYTES = 2e6;

/** Gives the photo app a volume of random files. Returns its folder. */
export async function addPhotos(lab: Lab, bytes: number): Promise<string> {
  const writer = lab.host(PHOTOS.writer);
  const path = `/kith/apps/${PHOTOS.app}/volumes`;
  const { id } = await writer.api<VolumeResource>('POST', path, { name: 'data', peer: writer.name });
  // The first copy and the first backup must wait for their measurements.
  await writer.kith('volumes:replicate', 'data', '--off', '-a', PHOTOS.app);
  await writer.api('POST', `/kith/apps/${PHOTOS.app}/protection/opt-outs`, { volume: id });
  await writer.kith('volumes:mount', 'data', 'web:/app/data', '-a', PHOTOS.app);
  await writer.kith('ps:wait', '-a', PHOTOS.app);
  const folder = await until('the folder of the photos', () => foldersOf(writer, id)[0]);
  for (let at = 0; at < bytes / PHOTO_BYTES; at += 1)
    writeFileSync(join(folder, `${at}.jpg`), randomBytes(PHOTO_BYTES));
  return folder;
}

export async function copyPhotos(lab: Lab): Promise<void> {
  const to = ['--peer', lab.host(PHOTOS.holder).name, '--failover', 'manual'];
  await lab.first.kith('volumes:replicate', 'data', ...to, '-a', PHOTOS.app);
  await untilCurrent(lab.first, PHOTOS.app);
}

/** The target is the third host. */
export async function backUpPhotos(lab: Lab): Promise<void> {
  const { first } = lab;
  const [target = first] = lab.others(lab.host(PHOTOS.writer), lab.host(PHOTOS.holder));
  const args = ['volume', 'data', '--to', target.name, '--engine', 'restic', '--json', '-a', PHOTOS.app];
  const { id } = JSON.parse(await first.kith('backups:schedule', ...args)) as BackupScheduleResource;
  const find = async (): Promise<BackupResource | undefined> =>
    (await first.api<readonly BackupResource[]>('GET', '/kith/backups')).find((each) => each.schedule === id);
  const { error } = await until('the first backup', find, 500, WORK_MS);
  if (error !== null) throw new Error(`The first backup failed: ${error}`);
}

/** The CPU seconds of a local copy with rsync, and of a first local backup with restic. */
export async function measureRivals(
  { dir }: Lab,
  folder: string,
): Promise<{ readonly rsync: number; readonly restic: number }> {
  const env = { RESTIC_REPOSITORY: join(dir, 'restic'), RESTIC_PASSWORD: 'benchmark' };
  must(await run('restic', ['init', '--no-cache'], { env }));
  return {
    rsync: await cpuSecondsOf('rsync', ['--archive', `${folder}/`, join(dir, 'rsync')]),
    restic: await cpuSecondsOf('restic', ['backup', '--no-cache', folder], env),
  };
}
