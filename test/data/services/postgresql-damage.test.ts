// @module-tag postgresql
// Each test but the last leaves the pair in sync for the next.
import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { backupScript } from '../../../agent/data/databases/online-backup.ts';
import { PageHeaders } from '../../../src/data/databases/postgres-page-headers.ts';
import { eventually } from '../../helpers/eventually.ts';
import { Pair, type Copy } from './postgresql-pair.ts';
import { owner } from './service-process.ts';

let pair: Pair;

beforeAll(async () => {
  pair = await Pair.make();
  await pair.primary.start({ KITH_REPLICATED: 'no' });
  await pair.follower.start();
  await pair.primary.until(null, { tag: 'leading' });
  await pair.primary.sql(
    'CREATE TABLE words (word text); CREATE TABLE cold AS SELECT generate_series(1, 500)',
  );
  await pair.primary.sql('VACUUM FREEZE ANALYZE cold');
  await pair.sync();
});
afterAll(() => pair[Symbol.asyncDispose]());

const add = () => pair.primary.sql(`INSERT INTO words VALUES ('acknowledged')`);
const kept = ({ service }: Copy) =>
  readdirSync(service.volume).filter((name) => name.includes('-kept-')).length;
const inVolume = ({ service }: Copy, script: string) =>
  execFileSync('sh', ['-c', script], { cwd: service.volume });
const untilSaid = ({ service }: Copy, text: string) =>
  eventually(() => service.said.includes(text), { withinMs: 60_000 });

async function flipBit(copy: Copy): Promise<void> {
  const path = join(
    copy.service.volume,
    'postgresql',
    String(await copy.sql(`SELECT pg_relation_filepath('cold')`)),
  );
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(6_000) ^ 1, 6_000);
  writeFileSync(path, bytes);
}

async function backUp({ service }: Copy) {
  const { home: HOME, port, password: ADMIN_PASSWORD } = service;
  return spawnSync('bash', ['-c', await backupScript('postgresql'), 'postgresql', 'volume'], {
    env: { PATH: process.env['PATH'], HOME, ADMIN_PASSWORD, PGHOST: '127.0.0.1', PGPORT: String(port) },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
}

async function confirmed(): Promise<number> {
  const seen = await pair.primary.until(pair.lead(), { link: { lagBytes: 0 } });
  return (seen.tag === 'leading' && seen.link?.confirmed) || NaN;
}

test('reports at least the confirmed position after a kill, also for WAL that was not replayed', async () => {
  await pair.follower.sql('SELECT pg_wal_replay_pause()');
  await pair.primary.sql('SELECT pg_switch_wal()');
  await pair.primary.sql(`SELECT pg_logical_emit_message(true, 'test', repeat('x', 300000))`);
  const position = await confirmed();
  for (const copy of [pair.primary, pair.follower]) {
    await copy.start();
    expect(await copy.idlePosition()).toBeGreaterThanOrEqual(position);
  }
  await pair.sync(false);
});

test('keeps the old primary if the promoted disk had gone back, even under a lossless order', async () => {
  await pair.follower.kill();
  inVolume(pair.follower, 'cp -a postgresql image');
  await pair.follower.start();
  await pair.sync(false);
  await add();
  const position = await confirmed();
  await pair.follower.kill();
  await pair.primary.start();
  inVolume(pair.follower, 'rm -r postgresql && mv image postgresql');
  await pair.follower.start();
  expect(await pair.follower.idlePosition()).toBeLessThan(position);
  await pair.promote();
  await pair.sync();
  expect(kept(pair.follower)).toBe(1);
});

test.each([
  ['rewinds WAL without commits', 'ROLLBACK', 0],
  ['keeps commits', 'COMMIT', 1],
])('%s after a promotion that may have lost some', async (_, ending, count) => {
  const before = kept(pair.primary);
  pair.split();
  await pair.primary.sql(
    `BEGIN; SET synchronous_commit = local; INSERT INTO words VALUES ('late'); ${ending}`,
  );
  await pair.primary.idlePosition();
  await pair.promote();
  pair.isLossless = false;
  await pair.sync();
  pair.isLossless = true;
  expect(kept(pair.follower)).toBe(before + count);
});

test('rewinds the old primary if its follower had confirmed only a part of a record', async () => {
  const before = kept(pair.primary);
  // Without a commit, PostgreSQL flushes and sends only whole pages.
  const end = await pair.primary.sql(`SELECT pg_logical_emit_message(false, 'test', repeat('x', 20000))`);
  const hasLastPage = `SELECT '${String(end)}' - restart_lsn < 8192 FROM pg_replication_slots WHERE active`;
  await eventually(async () => (await pair.primary.sql(hasLastPage)) === true, { withinMs: 60_000 });
  pair.split();
  await pair.primary.sql(`BEGIN; SET synchronous_commit = local; INSERT INTO words VALUES ('late'); COMMIT`);
  await pair.primary.idlePosition();
  await pair.promote();
  await pair.sync();
  expect(kept(pair.follower)).toBe(before);
});

test('reports a suspended postmaster, and still steps down', async () => {
  process.kill(Number(inVolume(pair.primary, 'head -n 1 postgresql/postmaster.pid')), 'SIGSTOP');
  await eventually(async () => 'cannotWrite' in (await pair.primary.step(pair.lead())), { withinMs: 60_000 });
  await pair.switchOver();
  await pair.sync();
});

test("opens a killed standby's data in a scratch server, across a change of timeline", async () => {
  await pair.primary.sql(`INSERT INTO words VALUES ('latest')`);
  await pair.follower.kill();
  const { home: HOME, volume } = pair.follower.service;
  const feed = 'tar -cC postgresql . | bash -c "$0" | sed -n "/^PGDMP/,\\$p" | pg_restore --file=-';
  const sql = execFileSync('bash', ['-c', feed, await backupScript('rollback')], {
    cwd: volume,
    env: {
      PATH: '/usr/bin:/bin',
      HOME,
      SOURCE: 'kept',
      DATABASE: 'postgres',
      NEEDED_MIB: '1',
      RESERVE_MIB: '1',
    },
    ...owner,
  });
  expect(String(sql)).toContain('latest');
  await pair.follower.start();
  await pair.sync(false);
});

test('reports a database that lacks a file', async () => {
  inVolume(pair.primary, 'mv postgresql/base/1/PG_VERSION .');
  await pair.primary.dropDriver();
  await pair.primary.until(pair.lead(), { fault: 'refuses', cannotWrite: true });
  inVolume(pair.primary, 'mv PG_VERSION postgresql/base/1');
  await pair.primary.dropDriver();
});

test('finds an overwritten page in a base backup', async () => {
  const flags = [
    '--pgdata=-',
    '--format=tar',
    '--wal-method=none',
    '--checkpoint=fast',
    '--dbname',
    pair.primary.url,
  ];
  const tar = execFileSync('pg_basebackup', flags, { maxBuffer: 2 ** 28, stdio: 'pipe' });
  const isSound = (headers = new PageHeaders()) =>
    headers.areSound(tar.subarray(0, 777)) && headers.areSound(tar.subarray(777));
  expect(isSound()).toBe(true);
  const page = tar.indexOf('base/1/1259\0') + 512 + 8_192;
  tar.fill(0xa5, page, page + 512);
  expect(isSound()).toBe(false);
});

test('fails the backup of a bad page, remembers it, and replaces the copy once there is room', async () => {
  const damaged = pair.primary;
  await flipBit(damaged);
  const backup = await backUp(damaged);
  expect([backup.status, String(backup.stderr)]).toEqual([1, expect.stringContaining('kith:damaged')]);
  // A new driver probes at once.
  await damaged.dropDriver();
  await damaged.until(pair.lead(), { fault: 'damaged' });
  damaged.replace('df', 'echo 330 330; exit');
  await damaged.start();
  await pair.sync(false);
  expect(await damaged.until(pair.lead(), { fault: 'damaged' })).not.toHaveProperty('cannotWrite');
  await pair.switchOver();
  await pair.sync();
  expect(damaged.service.said).toContain('too little free space');
  damaged.replace('df', '');
  await damaged.idlePosition();
  await pair.sync();
  expect(await damaged.sql('SELECT count(*)::int FROM cold')).toBe(500);
  await eventually(async () => (await damaged.step(pair.follow())).fault === undefined);
});

test('finds a bad page of the follower in the background, and copies it afresh', async () => {
  await flipBit(pair.follower);
  await pair.follower.kill();
  inVolume(pair.follower, 'echo 0 >postgresql/kith-pages-checked');
  await pair.follower.start();
  await pair.follower.until(pair.follow(false), { tag: 'following' });
  await untilSaid(pair.follower, 'has damaged pages');
  await pair.sync();
  expect(await pair.follower.sql('SELECT count(*)::int FROM cold')).toBe(500);
});

/** Makes a table that is on both disks, and returns its file. */
async function newTable(name: string): Promise<string> {
  await pair.primary.sql(`CREATE TABLE ${name} AS SELECT generate_series(1, 500)`);
  await pair.primary.sql(`VACUUM FREEZE ANALYZE ${name}`);
  await pair.primary.sql('CHECKPOINT');
  await add();
  await pair.primary.until(pair.lead(), { link: { lagBytes: 0, backlogBytes: 0 } });
  await pair.follower.sql('CHECKPOINT');
  return `postgresql/${String(await pair.primary.sql(`SELECT pg_relation_filepath('${name}')`))}`;
}

async function failOver(): Promise<void> {
  pair.split();
  await pair.primary.sql(`SET synchronous_commit = local; INSERT INTO words VALUES ('late')`);
  await pair.primary.start();
  await pair.promote();
}

test('finds an overwritten page in a data directory, but accepts a blank or partial one', () => {
  const script = `bash ${pair.primary.service.home}/page-headers sample 2>&1 || true`;
  const check = (change: string) => String(inVolume(pair.primary, `${change}; ${script}`));
  inVolume(pair.primary, 'mkdir -p sample/base/1 && cp postgresql/base/1/125? sample/base/1');
  expect(check('truncate --size=+12288 sample/base/1/*')).toBe('');
  const garbage = 'yes | dd of=sample/base/1/1259 seek=16 count=1 conv=notrunc status=none';
  expect(check(garbage)).toContain('invalid page in base/1/1259');
});

test('keeps a replaced copy if a page is blank on the primary', async () => {
  const before = kept(pair.follower);
  inVolume(pair.primary, `dd if=/dev/zero of=${await newTable('blank')} count=1 conv=notrunc status=none`);
  await pair.follower.idlePosition();
  inVolume(pair.follower, 'touch postgresql/kith-pages-bad');
  await pair.sync();
  expect(kept(pair.follower)).toBe(before + 1);
  await pair.primary.sql('DROP TABLE blank');
});

test('keeps nothing after a switch if the new primary has shrunk its files itself', async () => {
  const before = kept(pair.primary);
  await pair.primary.sql(`CREATE TABLE cut AS TABLE cold; CREATE TABLE emptied AS TABLE cold;
    CREATE TABLE dropped AS TABLE cold; CREATE UNLOGGED TABLE unlogged AS TABLE cold`);
  await pair.switchOver();
  await pair.primary.sql('DELETE FROM cut; TRUNCATE emptied; DROP TABLE dropped');
  await pair.primary.sql('VACUUM cut');
  await pair.sync();
  expect(kept(pair.follower)).toBe(before);
  await pair.primary.sql('DROP TABLE unlogged');
});

test('takes a new GiST index for sound while its pages are only in memory', async () => {
  const before = kept(pair.primary);
  await pair.primary.sql(`CREATE TABLE places AS SELECT point(n, n) FROM generate_series(1, 20000) n;
    CREATE INDEX ON places USING gist (point)`);
  await pair.primary.until(pair.lead(), { link: { lagBytes: 0, backlogBytes: 0 } });
  expect(await pair.follower.checkFiles()).toBe(false);
  await pair.switchOver();
  await pair.sync();
  expect(kept(pair.follower)).toBe(before);
  await pair.primary.sql('DROP TABLE places');
});

test('keeps the old primary after a switch to a copy with a blank page', async () => {
  const before = kept(pair.primary);
  const file = await newTable('zeroed');
  await pair.switchOver();
  await pair.primary.sql('CHECKPOINT');
  inVolume(pair.primary, `dd if=/dev/zero of=${file} seek=16 count=16 conv=notrunc status=none`);
  await pair.sync();
  expect(kept(pair.follower)).toBe(before + 1);
  await pair.primary.sql('DROP TABLE zeroed');
});

test('asks for a switch once the running primary has lost pages, and keeps that copy', async () => {
  const before = kept(pair.primary);
  inVolume(pair.primary, `truncate --size=8192 ${await newTable('shrunk')}`);
  expect(await pair.follower.checkFiles()).toBe(false);
  await pair.primary.dropDriver();
  await pair.primary.until(pair.lead(), { fault: 'damaged', cannotWrite: true });
  await pair.switchOver();
  await pair.sync();
  expect(await pair.follower.sql('SELECT count(*)::int FROM shrunk')).toBe(500);
  expect(kept(pair.follower)).toBe(before + 1);
});

test.each([
  ['gone', 'rm'],
  ['cut', 'truncate --size=8192'],
])("finds on request that a follower's file is %s", async (state, command) => {
  const table = `follower_${state}`;
  inVolume(pair.follower, `${command} ${await newTable(table)}`);
  expect(await pair.follower.checkFiles()).toBe(true);
  await pair.follower.idlePosition();
  await pair.sync();
  expect(await pair.follower.sql(`SELECT count(*)::int FROM ${table}`)).toBe(500);
});

test('does not rewind a copy to a truncated file', async () => {
  const before = kept(pair.primary);
  inVolume(pair.follower, `truncate --size=8192 ${await newTable('short')}`);
  await failOver();
  await pair.sync();
  expect(kept(pair.follower)).toBe(before + 1);
});

test('keeps a copy with a file that the primary lacks, and backs up once that table is dropped', async () => {
  const before = kept(pair.primary);
  inVolume(pair.follower, `rm ${await newTable('lost')}`);
  await failOver();
  pair.route();
  await pair.follower.until(pair.follow(), { problem: expect.stringContaining('is missing') });
  expect(kept(pair.follower)).toBe(before + 1);
  expect(String((await backUp(pair.primary)).stderr)).toContain('kith:damaged');
  await pair.primary.sql('DROP TABLE lost');
  expect((await backUp(pair.primary)).status).toBe(0);
});
