// @module-tag restic
import { globSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import type { DoctorResource } from '../../src/monitoring/problems/doctor.ts';
import { BUCKET_KEY, startBucket } from '../helpers/bucket.ts';
import { NO_POLICY, SOON, useCluster } from './cluster.ts';

const SLOW = { timeout: 240_000 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples', ...BUCKET_KEY } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];

const cluster = useCluster(2, NO_POLICY);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const usb = join(cluster.dir, 'usb');

async function schedule(...words: readonly string[]): Promise<string> {
  const all = ['backups:schedule', 'volume', 'data', '-a', 'notes', ...words, ...LATER];
  const { id } = await ash.json<BackupScheduleResource>(all, SEALED);
  await expect.poll(() => statuses(id), SOON).toEqual(['succeeded']);
  return id;
}

async function statuses(id: string): Promise<readonly string[]> {
  const all = await ash.call<BackupResource[]>('/kith/backups');
  return all.filter((each) => each.schedule === id).map(({ status }) => status);
}

function run(id: string): Promise<BackupResource> {
  return ash.call(`/kith/backup-schedules/${id}/backups`, { method: 'POST' });
}

/** The doctor's problems of that kind, and its answer about a deletion. */
async function diagnosis(kind: string = 'backup_missing') {
  const { problems, data = [] } = await ash.call<DoctorResource>('/kith/doctor');
  const found = problems.filter(({ id }) => id === kind).map(({ message }) => message);
  return { problems: found.join('\n'), ...data[0]?.deletion };
}

test('backups stop counting while their disk is away', SLOW, async () => {
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'notes']);
  mkdirSync(usb);
  const id = await schedule('--to', `birch:${usb}`, '--keep', '2', '--engine', 'restic');
  expect(await diagnosis()).toMatchObject({ problems: '', verdict: 'yes' });

  renameSync(usb, `${usb}.away`);
  mkdirSync(usb);
  const text = expect.stringContaining('not mounted') as string;
  await expect.poll(() => diagnosis(), SOON).toEqual({ problems: text, verdict: 'no', text });
  expect(await statuses(id)).toEqual(['missing']);
  expect(readdirSync(usb)).toEqual([]);

  renameSync(`${usb}.away`, usb);
  await expect.poll(() => diagnosis(), SOON).toMatchObject({ problems: '', verdict: 'yes' });
});

test('a deleted snapshot is noticed unasked, and retention keeps an older one instead', SLOW, async () => {
  const id = (await ash.call<BackupScheduleResource[]>('/kith/backup-schedules'))[0]?.id ?? '';
  const snapshots = () => globSync(join(usb, '*.restic/snapshots/*'));
  const [first] = snapshots();
  await run(id);
  rmSync(snapshots().find((path) => path !== first) ?? '');
  await expect.poll(() => statuses(id), SOON).toEqual(['missing', 'succeeded']);
  await run(id);
  await expect.poll(() => statuses(id), SOON).toEqual(['succeeded', 'missing', 'succeeded']);
  expect(snapshots()).toContain(first);
  expect(await diagnosis()).toMatchObject({
    problems: expect.stringContaining('snapshot was deleted') as string,
    verdict: 'yes',
  });

  rmSync(globSync(join(usb, '*.restic'))[0] ?? '', { recursive: true });
  await expect.poll(async () => (await diagnosis()).text, SOON).toContain('repository was deleted');
  expect(await run(id)).toMatchObject({ status: 'succeeded' });
  expect(await diagnosis()).toMatchObject({ verdict: 'yes' });
  await ash.kith(['backups:unschedule', id]);
});

test('an emptied bucket loses its backups, but one that refuses a listing does not', SLOW, async () => {
  using bucket = await startBucket();
  await ash.kith(['networks:allow', '127.0.0.1']);
  const id = await schedule('--to', bucket.url, '--engine', 'archive');
  bucket.rights.mayList = false;
  expect(await diagnosis()).toMatchObject({ problems: '' });
  bucket.rights.mayList = true;
  bucket.objects.clear();
  await expect.poll(async () => (await diagnosis()).problems, SOON).toContain('its file was deleted');
  expect(await statuses(id)).toEqual(['missing']);
  await ash.kith(['backups:unschedule', id]);
});

test('a host whose data directory is deleted says so, and its backups stop counting', SLOW, async () => {
  const id = await schedule('--to', 'birch');
  rmSync(birch.dir, { recursive: true, maxRetries: 5 });
  await expect
    .poll(async () => (await diagnosis('disk_missing')).problems, SOON)
    .toContain('The data directory of "birch"');
  const { data } = await ash.call<DoctorResource>('/kith/doctor');
  expect(data?.[0]?.dead_host.text).not.toMatch(/backup on birch, [^,]*, which/);
  expect(await statuses(id)).toEqual(['missing']);
});
