// @module-tag postgresql
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import { linkSite, siteWhen } from '../helpers/sites.ts';
import { NO_POLICY, useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const SLOW = { timeout: 600_000 };
const PATIENT = { timeout: 240_000, interval: 200 };
const SEALED = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples' } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];
const TO_SITE = ['--to', 'site:mum', '--engine', 'archive', ...LATER];
const DATABASE = ['database', '-a', 'pics'];

// The tests count, destroy and bring back the backups that they schedule by hand.
const cluster = useCluster(1, NO_POLICY);
const home = cluster.peer('ash');
const [box, fresh] = [cluster.stranger('box'), cluster.stranger('fresh')];
let volume = '';

const backups = () => home.call<BackupResource[]>('/kith/backups');
const sql = (peer: Peer, text: string) => peer.kith(['pg:psql', '-a', 'pics', '-c', text]);
const folderOn = ({ dir }: Peer) => globSync(join(dir, 'volumes', `${volume}.*`))[0] ?? '';
const archives = () => globSync(join(box.dir, 'backups-mum/kith-*'));

async function createApp(): Promise<void> {
  const source = join(cluster.dir, 'pics');
  mkdirSync(source);
  writeFileSync(join(source, 'Procfile'), 'worker: true\n');
  await home.kith(['apps:create', 'pics', '--no-remote']);
  await home.kith(['buildpacks:set', 'procfile', '-a', 'pics']);
  await home.kith(['builds:create', '--source', source, '-a', 'pics']);
}

async function backUp(...words: readonly string[]): Promise<void> {
  const { id } = await home.json<BackupScheduleResource>(['backups:schedule', ...words, ...TO_SITE], SEALED);
  const first = async () => (await backups()).find(({ schedule }) => schedule === id);
  await expect.poll(first, PATIENT).toBeDefined();
  expect(await first()).toMatchObject({ error: null, location: 'site:mum' });
}

test('a backup site gets only sealed files, and reports its usage', SLOW, async () => {
  await Promise.all([
    box.start({ args: ['--backup-quota', '200M'] }),
    fresh.start(),
    home.kith(['providers:run', 'kith-postgresql', '--no-follower']),
    createApp(),
  ]);
  await linkSite(home, box, 'mum', { purpose: 'backups' });
  await home.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'pics']);
  volume = (await home.json<{ id: string }>(['volumes:create', 'data', '-a', 'pics'])).id;
  await expect.poll(() => folderOn(home), PATIENT).not.toBe('');
  const subject = { type: 'volume', app: 'pics', name: 'data' };
  const body = JSON.stringify({ subject, target: { type: 'site', site: 'mum' } });
  await expect(home.call('/kith/backup-schedules', { method: 'POST', body })).rejects.toThrow('passphrase');

  await backUp('cluster');
  await sql(home, "CREATE TABLE photos AS SELECT 'cat.jpg' AS name");
  await backUp(...DATABASE);
  // A restore loads no rows that may be newer than their files, and names have only whole seconds.
  const dumpedBy = Date.now() + 2_000;
  await expect.poll(() => Date.now(), PATIENT).toBeGreaterThan(dumpedBy);
  writeFileSync(join(folderOn(home), 'cat.jpg'), 'meow');
  await backUp('volume', 'data', '-a', 'pics');
  expect(archives().map((path) => readFileSync(path, 'latin1').slice(0, 3))).toEqual(['age', 'age', 'age']);
  await siteWhen(home, 'mum', (site) => (site.backups?.usage?.used_bytes ?? 0) > 0);
  expect(await home.kith(['sites'])).toContain('of 200 MiB used');
});

test('destroyed backups come back', SLOW, async () => {
  const before = await backups();
  for (const { id, schedule } of before) {
    await home.call(`/kith/backup-schedules/${schedule}`, { method: 'DELETE' });
    await home.call(`/kith/backups/${id}`, { method: 'DELETE' });
  }
  expect(archives()).toEqual([]);
  expect(await home.json(['backups:restore', 'site:mum', '--deleted'])).toEqual({ files: 3, backups: 3 });
  expect((await backups()).map(({ file }) => file)).toEqual(before.map(({ file }) => file));
});

test('the box and the passphrase restore a lost cluster, also as a rehearsal', SLOW, async () => {
  home.kill();
  await linkSite(fresh, box, 'mum', { purpose: 'backups' });
  await fresh.kith(['cluster:restore', 'site:mum', '--rehearsal'], SEALED);
  expect(readFileSync(join(folderOn(fresh), 'cat.jpg'), 'utf8')).toBe('meow');
  expect(await sql(fresh, 'TABLE photos')).toContain('cat.jpg');
});

test(
  'the restored cluster can write once the box has ended the old link, which deletes nothing',
  SLOW,
  async () => {
    await fresh.kith(['cluster:set', 'rehearsal=off']);
    // The real cluster takes a new link key, and connects again.
    const schedule = () => fresh.tryKith(['backups:schedule', ...DATABASE, ...TO_SITE], SEALED);
    await expect.poll(async () => (await schedule()).stderr, PATIENT).toContain('Another cluster');
    await box.kith(['sites:remove', 'mum', '--confirm', 'mum']);
    await expect.poll(schedule, PATIENT).toMatchObject({ status: 0 });
    await expect.poll(archives, PATIENT).toHaveLength(4);
  },
);
