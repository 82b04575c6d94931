// @module-tag restic
import { createHash } from 'node:crypto';
import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import { officeScheduleId } from '../../src/data/backup-sites/office-schedule.ts';
import { siteInvite, siteWhen } from '../helpers/sites.ts';
import { NO_POLICY, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const SLOW = { timeout: 600_000 };
const PATIENT = { timeout: 240_000, interval: 500 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples' } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];
const LEDGER_BYTES = 600_000;

const cluster = useCluster(1, NO_POLICY);
const ash = cluster.peer('ash');
const nas = join(cluster.dir, 'nas');
let schedule = '';

const backups = (peer: Peer) => peer.call<BackupResource[]>('/kith/backups');
const filesIn = (folder: string) => globSync(join(folder, '**')).filter((path) => statSync(path).isFile());
const newestArchive = () => globSync(join(nas, '*.age')).sort().at(-1) ?? '';
const largePack = (folder: string) =>
  filesIn(folder).find((path) => statSync(path).size > LEDGER_BYTES / 2) ?? '';
const set = (peer: Peer, NOTE: string) =>
  peer.call('/apps/shop/config-vars', { method: 'PATCH', body: JSON.stringify({ NOTE }) });

async function growLedger(peer: Peer): Promise<void> {
  await peer.call('/apps', { method: 'POST', body: JSON.stringify({ name: 'shop' }) });
  for (let n = 0; n < LEDGER_BYTES / 6_000; n += 1)
    await set(peer, createHash('shake256', { outputLength: 3_000 }).update(String(n)).digest('hex'));
}

/** Returns the size of the files that the backup has added. */
async function backUp(note: string, peer = ash, id = schedule, folder = nas): Promise<number> {
  const before = new Set(globSync(join(folder, '**')));
  await set(peer, note);
  expect(await peer.call(`/kith/backup-schedules/${id}/backups`, { method: 'POST' })).toMatchObject({
    error: null,
  });
  return filesIn(folder).reduce((sum, path) => sum + (before.has(path) ? 0 : statSync(path).size), 0);
}

async function restored(name: string, source: string): Promise<unknown> {
  const peer = cluster.stranger(name);
  await peer.start();
  await peer.call('/kith/first-admin', {
    method: 'POST',
    body: JSON.stringify({ user: 'cy', password: 'four quiet hosts' }),
  });
  expect(await peer.kith(['cluster:restore', source, '--rehearsal'], SEALED)).toContain(
    'users and passwords have replaced those that you created on this host',
  );
  return peer.call('/apps/shop/config-vars').finally(() => peer.kill());
}

test('a later backup sends only new ops, and restores after the first has expired', SLOW, async () => {
  mkdirSync(nas);
  await growLedger(ash);
  const words = ['backups:schedule', 'cluster', '--to', nas, '--keep', '2', ...LATER];
  schedule = (await ash.json<BackupScheduleResource>(words, SEALED)).id;
  await expect.poll(() => backups(ash), PATIENT).toMatchObject([{ status: 'succeeded' }]);
  expect(await backUp('second')).toBeLessThan(LEDGER_BYTES / 10);
  await backUp('third');
  expect(globSync(join(nas, '*.restic/snapshots/*'))).toHaveLength(4);
  expect(await ash.kith(['backups:run', schedule, '--verify'])).toContain('of the cluster passed');
  const file = join(cluster.dir, 'moved.tar.age');
  copyFileSync(newestArchive(), file);
  expect(await restored('moved', file)).toEqual({ NOTE: 'third' });
});

test('damaged pieces are not used again, and a download needs no repository', SLOW, async () => {
  const pack = largePack(nas);
  writeFileSync(pack, readFileSync(pack).fill(0, 1_000, LEDGER_BYTES / 2));
  expect(await backUp('in the archive')).toBeGreaterThan(LEDGER_BYTES);
  expect(await backUp('new pieces')).toBeGreaterThan(LEDGER_BYTES);
  expect(statSync(newestArchive()).size).toBeLessThan(10_000);
  const file = join(cluster.dir, 'whole.tar.age');
  await ash.kith(['backups:download', (await backups(ash))[0]?.id ?? '', '-o', file]);
  rmSync(nas, { recursive: true });
  expect(await restored('whole', file)).toEqual({ NOTE: 'new pieces' });
});

test(
  'a site sends only new ops, and its replacement gets them all after the office has lost a file',
  SLOW,
  async () => {
    const [box, heir] = [cluster.stranger('box'), cluster.stranger('heir')];
    await box.start({ args: ['--join', await siteInvite(ash, 'leeds')] });
    await growLedger(box);
    await ash.kith(['protection:set', 'sites=on', 'keep=1']);
    await expect.poll(() => backups(box), PATIENT).toMatchObject([{ status: 'succeeded' }]);
    const { id } = await siteWhen(ash, 'leeds', () => true);
    const folder = join(ash.dir, `backups-site.${id}`);
    expect(await backUp('sold', box, officeScheduleId(id), folder)).toBeLessThan(LEDGER_BYTES / 10);
    rmSync(largePack(folder));
    for (const note of ['finds the loss', 'whole', 'sold out'])
      await backUp(note, box, officeScheduleId(id), folder);
    box.kill();
    await heir.start({ args: ['--join', await siteInvite(ash, 'leeds', { replace: true })] });
    await expect.poll(() => heir.call('/apps/shop/config-vars'), PATIENT).toEqual({ NOTE: 'sold out' });
  },
);
