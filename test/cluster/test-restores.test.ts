// @module-tag bubblewrap
// @module-tag postgresql
// @module-tag python
// @module-tag redis
// @module-tag restic
import { randomBytes } from 'node:crypto';
import {
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import type { BackupScheduleResource } from '../../src/api/data/backup.ts';
import { SOON, useCluster } from './cluster.ts';
import type { ProofResource } from '../../src/api/data/proof.ts';

const SLOW = { timeout: 240_000 };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
const NOTES = { type: 'volume', app: 'notes', name: 'data' };

const cluster = useCluster(2);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const disk = join(cluster.dir, 'disk');
const made = { volume: '', restic: '', archive: '' };

function post<T>(path: string, body: object = {}): Promise<T> {
  const signal = AbortSignal.timeout(SLOW.timeout);
  return ash.call(`/kith/backup-schedules${path}`, { method: 'POST', body: JSON.stringify(body), signal });
}

/** Waits for the first backup. */
async function schedule(subject: object, more: object = {}): Promise<string> {
  const { id } = await post<BackupScheduleResource>('', {
    subject,
    target: { type: 'peer', peer: 'birch' },
    cron: LATER,
    keep: 2,
    ...more,
  });
  for (const peer of [ash, birch])
    await expect
      .poll(() => peer.call('/kith/backups'), { timeout: 120_000 })
      .toContainEqual(expect.objectContaining({ schedule: id, status: 'succeeded' }));
  return id;
}

async function expectProof(id: string, outcome: string, summary: RegExp): Promise<void> {
  expect(await post(`/${id}/proofs`)).toMatchObject([{ outcome, summary: expect.stringMatching(summary) }]);
}

function setBudget(mib: number): Promise<unknown> {
  return ash.call('/kith/protection', { method: 'PATCH', body: JSON.stringify({ test_budget_mib: mib }) });
}

function overwrite(path: string, at: number): void {
  const bytes = readFileSync(path).fill(0xff, at, at + 64);
  rmSync(path);
  writeFileSync(path, bytes);
}

async function doctor(): Promise<string> {
  return JSON.stringify(await ash.call('/kith/doctor'));
}

test('restores a volume on its host, and opens its SQLite file with the journal', SLOW, async () => {
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'notes']);
  await expect
    .poll(() => (made.volume = globSync(join(ash.dir, 'volumes', '*'))[0] ?? ''), SOON)
    .not.toBe('');
  using database = new DatabaseSync(join(made.volume, 'notes [1].db'));
  database.exec("PRAGMA journal_mode = WAL; CREATE TABLE notes AS SELECT 'one'");
  for (let n = 0; n < 10; n += 1) writeFileSync(join(made.volume, `photo ${n}`), randomBytes(1024 ** 2));
  symlinkSync(made.volume, join(made.volume, 'live'));
  mkdirSync(disk);
  made.restic = await schedule(NOTES, { engine: 'restic' });
  made.archive = await schedule(NOTES, {
    target: { type: 'directory', peer: 'birch', path: disk },
    passphrase: 'correct horse battery',
  });
  const stdout = await birch.kith(['backups:run', made.restic, '--verify']);
  expect(stdout).toMatch(
    /passed. Restored everything: 1\d files .* Opened the SQLite data in "notes \[1].db": checked 1 table$/m,
  );
  expect(await birch.kith(['backups'])).toContain('The test restore of volume data of notes passed');
  expect(readdirSync(join(ash.dir, 'volumes', '.partial'))).toEqual([]);
});

test('a backup over the budget gets its database and a sample', SLOW, async () => {
  await setBudget(4);
  for (const id of [made.restic, made.archive])
    await expectProof(id, 'passed', /\(3 MiB\) out of 1\d files \(10 MiB\).*checked 1 table/);
  await setBudget(1_024);
});

test('a disk that is not mounted is not damage, but a changed or missing file is', SLOW, async () => {
  renameSync(disk, `${disk}.away`);
  await expectProof(made.archive, 'untried', /not to be mounted/);
  expect(await doctor()).toContain('could not be tested');
  renameSync(`${disk}.away`, disk);
  const [archive = ''] = globSync(join(disk, '*.age'));
  overwrite(archive, 5_000_000);
  await expectProof(made.archive, 'failed', /damaged/);
  rmSync(archive);
  await expectProof(made.archive, 'failed', /missing/);
  expect(await doctor()).toContain('failed its test restore');
  await post(`/${made.archive}/backups`);
  await expectProof(made.archive, 'passed', /Restored everything/);
  expect(await doctor()).not.toContain('failed its test restore');
});

test('finds a damaged database in a sound backup, and damage in a repository', SLOW, async () => {
  overwrite(join(made.volume, 'notes [1].db'), 4_096);
  await post(`/${made.archive}/backups`);
  await expectProof(made.archive, 'failed', /Found a fault in the SQLite data/);
  for (const pack of globSync(join(birch.dir, 'backups/*/data/*/*')))
    if (statSync(pack).size > 100_000) overwrite(pack, 50_000);
  await expectProof(made.restic, 'failed', /missing or damaged/);
});

test("opens a PostgreSQL add-on's dump, and the volumes in a backup of the cluster", SLOW, async () => {
  for (const server of ['kith-postgresql', 'kith-redis'])
    await ash.kith(['providers:run', server, '--peer', 'birch', '--no-follower']);
  await ash.kith(['addons:create', 'kith-postgresql', '--name', 'rows', '--wait', '-a', 'notes']);
  const url = (await ash.kith(['config:get', 'DATABASE_URL', '-a', 'notes'])).trim();
  const sql = `psql "$NOTES" -c 'CREATE TABLE notes AS SELECT 1; CREATE POLICY own ON notes TO CURRENT_USER USING (false);
    ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY'`;
  await ash.kith(['run', '-a', 'kith-postgresql', '--exit-code', '--env', `NOTES=${url}`, '--', sql]);
  await expectProof(
    await schedule({ type: 'database', app: 'notes', name: 'rows' }),
    'passed',
    /every row of 1 table/,
  );
  const id = await schedule({ type: 'cluster' }, { passphrase: 'correct horse battery' });
  const proofs = await post<ProofResource[]>(`/${id}/proofs`);
  expect(proofs.map(({ subject, outcome, summary }) => `${subject} ${outcome} ${summary}`).sort()).toEqual([
    expect.stringMatching(/^the cluster passed Found the backup/),
    expect.stringMatching(/kith-postgresql passed .* every row of 1 table/),
    expect.stringMatching(/kith-redis passed .* loaded \d+ key/),
    expect.stringMatching(/notes failed .* SQLite/),
  ]);
});
