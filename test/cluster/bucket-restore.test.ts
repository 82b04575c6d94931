// @module-tag restic
import { globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource, RecoveryResource } from '../../src/api/data/backup.ts';
import type { ProofResource } from '../../src/api/data/proof.ts';
import { BUCKET_KEY, startBucket } from '../helpers/bucket.ts';
import { NO_POLICY, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const SLOW = { timeout: 600_000 };
const PATIENT = { timeout: 240_000, interval: 500 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples', ...BUCKET_KEY } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = [
  '--at',
  `0 ${(new Date().getUTCHours() + 12) % 24} * * *`,
  '--time-zone',
  'UTC',
  '--keep',
  '1',
];
const VOLUME = ['volume', 'data', '-a', 'shop'];

const bucket = await startBucket('/storage/v1/s3/box');
afterAll(() => bucket[Symbol.dispose]());
const cluster = useCluster(1, NO_POLICY);
const [ash, heir] = [cluster.peer('ash'), cluster.stranger('heir')];
const [url, nas, usb] = [`${bucket.url}/home`, join(cluster.dir, 'nas'), join(cluster.dir, 'usb')];
const ids = { cluster: '', nas: '' };

const backups = (peer: Peer) => peer.call<BackupResource[]>('/kith/backups');
const doctor = async (peer: Peer) => JSON.stringify(await peer.call('/kith/doctor'));
const keyOf = (pattern: RegExp) => [...bucket.objects.keys()].find((key) => pattern.test(key)) ?? '';
const snapshotsOnNas = () => globSync(join(nas, '*.restic/snapshots/*'));

function post<T>(peer: Peer, path: string): Promise<T> {
  return peer.call(`/kith/backup-schedules/${path}`, {
    method: 'POST',
    signal: AbortSignal.timeout(SLOW.timeout),
  });
}

async function backUp(peer: Peer, id: string): Promise<void> {
  expect(await post(peer, `${id}/backups`)).toMatchObject({ error: null });
}

async function schedule(...words: readonly string[]): Promise<string> {
  const { id } = await ash.json<BackupScheduleResource>(['backups:schedule', ...words, ...LATER], SEALED);
  await expect
    .poll(() => backups(ash), PATIENT)
    .toContainEqual(expect.objectContaining({ schedule: id, error: null }));
  return id;
}

async function results(): Promise<readonly string[]> {
  const proofs = await post<ProofResource[]>(ash, `${ids.cluster}/proofs`);
  return proofs.map(({ outcome, summary }) => `${outcome}: ${summary}`);
}

test('a bucket that cannot be listed is refused, and reported once it is in use', SLOW, async () => {
  await ash.kith(['networks:allow', '127.0.0.1']);
  await ash.call('/apps', { method: 'POST', body: JSON.stringify({ name: 'shop' }) });
  await ash.kith(['volumes:create', 'data', '-a', 'shop']);
  await expect.poll(() => globSync(join(ash.dir, 'volumes', '*')), PATIENT).toHaveLength(1);
  writeFileSync(join(globSync(join(ash.dir, 'volumes', '*')).join(), 'file'), 'first');
  bucket.rights.mayList = false;
  expect((await ash.tryKith(['backups:schedule', 'cluster', '--to', url], SEALED)).stderr).toContain(
    's3:ListBucket',
  );
  bucket.rights.mayList = true;
  ids.cluster = await schedule('cluster', '--to', url, '--engine', 'archive');
  expect(await results()).toEqual([expect.stringMatching(/^passed/), expect.stringMatching(/^passed/)]);
  bucket.rights.mayList = false;
  await backUp(ash, ids.cluster);
  expect(await doctor(ash)).toContain('A new host could not find it');
  expect(await results()).toEqual([expect.stringMatching(/^failed.*list/), expect.stringMatching(/^failed/)]);
  bucket.rights.mayList = true;
});

test('a test fails if the archive or the key of its repository is damaged or missing', SLOW, async () => {
  await schedule('cluster', '--to', url, '--engine', 'restic');
  await backUp(ash, ids.cluster);
  for (const key of [keyOf(/\.age$/), keyOf(/\/keys\//)]) {
    const whole = bucket.objects.get(key) ?? Buffer.alloc(0);
    bucket.objects.set(key, whole.subarray(0, -10));
    expect((await results())[0]).toMatch(/^failed.*damaged/);
    bucket.objects.delete(key);
    expect((await results())[0]).toMatch(/^failed.*missing/);
    bucket.objects.set(key, whole);
  }
  expect(await results()).toEqual([expect.stringMatching(/^passed/), expect.stringMatching(/^passed/)]);
  expect(await doctor(ash)).not.toContain('failed its test restore');
});

test('a rehearsal names the schedules that would resume and stay off, and writes nothing', SLOW, async () => {
  for (const folder of [nas, usb]) mkdirSync(folder);
  ids.nas = await schedule(...VOLUME, '--to', nas);
  await schedule(...VOLUME, '--to', usb);
  await backUp(ash, ids.cluster);
  ash.kill();
  renameSync(usb, `${usb}.away`);
  const before = new Map(bucket.objects);
  await heir.start();
  await heir.kith(['networks:allow', '127.0.0.1']);
  const { notes } = await heir.json<RecoveryResource>(['cluster:restore', url, '--rehearsal'], SEALED);
  expect(notes).toContainEqual(expect.stringMatching(/ash:.*usb stay off: .*not to be mounted/));
  expect(readFileSync(globSync(join(heir.dir, 'volumes/*/file')).join(), 'utf8')).toBe('first');
  const resumed = await heir.call<BackupScheduleResource[]>('/kith/backup-schedules');
  expect(resumed.map(({ location }) => location).sort()).toEqual([`heir:${nas}`, url]);
  await expect(post(heir, `${ids.cluster}/backups`)).rejects.toThrow('rehearsal');
  expect((await heir.tryKith(['cluster:set', 'delete-old-backups=on'])).stderr).toContain('rehearsal');
  expect((await post<ProofResource[]>(heir, `${ids.cluster}/proofs`))[0]).toMatchObject({
    outcome: 'passed',
  });
  expect([...bucket.objects.keys()].sort()).toEqual([...before.keys()].sort());
  for (const [key, content] of before) expect(bucket.objects.get(key)).toBe(content);
});

test('the restored cluster backs up again, and deletes nothing until its owner confirms', SLOW, async () => {
  await heir.kith(['cluster:set', 'rehearsal=off']);
  const [inBucket, onNas, archive] = [[...bucket.objects.keys()], snapshotsOnNas(), keyOf(/\.age$/)];
  await backUp(heir, ids.cluster);
  const again = await heir.json<BackupScheduleResource>(
    ['backups:schedule', ...VOLUME, '--to', nas, ...LATER],
    SEALED,
  );
  expect(again).toMatchObject({ id: ids.nas, spared: true });
  await backUp(heir, ids.nas);
  expect([...bucket.objects.keys()]).toEqual(
    expect.arrayContaining(inBucket.filter((key) => !key.includes('/locks/'))),
  );
  expect(snapshotsOnNas()).toEqual(expect.arrayContaining(onNas));
  expect(await doctor(heir)).toContain('delete-old-backups=on');

  await heir.kith(['cluster:set', 'delete-old-backups=on']);
  for (const id of Object.values(ids)) await backUp(heir, id);
  expect(bucket.objects.has(archive)).toBe(false);
  expect(snapshotsOnNas()).toHaveLength(1);
  expect(await doctor(heir)).not.toContain('delete-old-backups=on');
});
