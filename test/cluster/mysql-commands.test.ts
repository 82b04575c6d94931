// @module-tag mariadb
// @module-tag postgresql
// @module-tag python
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { BackupResource } from '../../src/api/data/backup.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, writeApp } from './apps.ts';
import { openCli } from './cli-terminal.ts';
import { NO_POLICY, QUICK_RELEASES, useCluster, WAIT_MS } from './cluster.ts';

const LONG = { timeout: 480_000 };
const APP = ['-a', 'shop'];
const SURE = [...APP, '--confirm', 'shop'];
const DUMP = readFileSync(join(import.meta.dirname, '../fixtures/mysql/mysql-8.4.sql'));

const cluster = useCluster(1, { ...NO_POLICY, ...QUICK_RELEASES });
const ash = cluster.peer('ash');

const sql = async (text: string) =>
  (await ash.kith(['mysql:cli', ...APP, '-c', text])).trim().split('\n').slice(1);

function fileWith(name: string, content: Buffer | string): string {
  writeFileSync(join(cluster.dir, name), content);
  return join(cluster.dir, name);
}

async function backUp(app: string): Promise<string> {
  const words = ['backups:schedule', 'database', '-a', app, '--to', 'ash'];
  const { id } = await ash.json<{ id: string }>(words);
  const first = async () =>
    (await ash.call<BackupResource[]>('/kith/backups')).find((each) => each.schedule === id);
  return String(await eventually(async () => (await first())?.id ?? false, { withinMs: WAIT_MS }));
}

test("loads a client's dump, and changes nothing for a bad one", LONG, async () => {
  await ash.kith(['apps:create', 'shop', '--no-remote']);
  await ash.kith(['buildpacks:set', 'procfile', ...APP]);
  await ash.kith(['addons:create', 'kith-mysql', '--wait', ...APP]);
  await deploy(ash, 'shop', writeApp(join(cluster.dir, 'shop')));
  const loaded = await ash.tryKith(['mysql:backups:restore', fileWith('a.sql.gz', gzipSync(DUMP)), ...SURE]);
  expect(loaded).toMatchObject({ status: 0, stderr: expect.stringContaining('lacks the collation') });

  const broken = Buffer.from(DUMP.toString('latin1').replace('INTO `orders`', '$& x'), 'latin1');
  const failed = await ash.tryKith(['mysql:backups:restore', fileWith('broken.sql', broken), ...SURE]);
  expect(failed.stderr).toContain('at line 121');
  const cut = await ash.tryKith([
    'mysql:backups:restore',
    fileWith('cut.sql', DUMP.subarray(0, 3_000)),
    ...APP,
  ]);
  expect(cut).toMatchObject({ status: 1, stderr: expect.stringContaining('cut off') });
  expect(await sql('SELECT name FROM loud WHERE name LIKE "Z%"')).toEqual(['Zoë 😀!']);
  expect(await ash.kith(['mysql:info', ...APP])).toMatch(/Plan: +kith-mysql:mini[^]*Database: +kith_/);
});

test('the shell runs commands, files, piped and typed SQL', LONG, async () => {
  expect(await ash.kith(['mysql:cli', ...APP, '-c', 'SELECT 1 a;', '-c', 'SELECT 2 b -- c'])).toBe(
    'a\n1\nb\n2\n',
  );
  expect(await ash.kith(['mysql:cli', ...APP], { input: 'SELECT 3 a' })).toBe('a\n3\n');
  const windows = Buffer.from("\uFEFF-- a\r\nSELECT 'é' a;\r\nSELECT nothing;\r\nSELECT 5;", 'utf16le');
  expect(await ash.tryKith(['mysql:cli', ...APP, '-f', fileWith('windows.sql', windows)])).toMatchObject({
    status: 1,
    stdout: 'a\né\n',
    stderr: expect.stringContaining('at line 3'),
  });
  expect(await ash.kith(['mysql:cli', ...APP, '-f', '-'], { input: '\uFEFFSELECT 4 a' })).toBe('a\n4\n');

  const half = gzipSync(`DELETE FROM orders;\n${'DO 1;\n'.repeat(200_000)}`).subarray(0, -20);
  expect((await ash.tryKith(['mysql:cli', ...APP, '-f', fileWith('half.gz', half)])).stderr).toContain(
    'cut off',
  );
  using terminal = openCli(ash, ['mysql:cli', ...APP]);
  await terminal.shows(/\]> /);
  terminal.type("SELECT concat(count(*), ' orders') FROM orders;\r");
  await terminal.shows(/\| 2 orders/);
  terminal.type('exit\r');
  expect(await terminal.ended).toBe(0);
});

test('a download comes back after a rotation, and one table from a backup', LONG, async () => {
  await ash.kith(['mysql:backups:download', ...APP, '-o', join(cluster.dir, 'own.sql')]);
  const backup = await backUp('shop');
  await ash.kith(['mysql:credentials:rotate', ...APP]);
  await sql(
    "UPDATE customers SET name = id; INSERT INTO orders VALUES (3, 1, 'x'); CREATE TABLE newer (a int)",
  );
  await ash.kith(['mysql:backups:restore', backup, '--table', 'customers', ...SURE]);
  const state = 'SELECT name, count(*) FROM customers c JOIN orders ON customer = c.id WHERE c.id = 1';
  expect(await sql(state)).toEqual(['Zoë 😀\t2']);
  expect(
    (await ash.tryKith(['backups:restore', backup, '--table', 'nope', '--confirm', 'shop'])).stderr,
  ).toContain('no table "nope"');
  const whole = await ash.tryKith(['mysql:backups:restore', join(cluster.dir, 'own.sql'), ...SURE]);
  expect(whole).toMatchObject({ status: 0, stderr: expect.stringContaining('"newer"') });
  expect(await sql(state)).toEqual(['Zoë 😀\t1']);
});

test(
  'one table of PostgreSQL comes back from a backup, and from the start of a large file',
  LONG,
  async () => {
    const psql = (text: string) => ash.kith(['pg:psql', '-a', 'blog', '-c', text]);
    await ash.kith(['apps:create', 'blog', '--no-remote']);
    await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'blog']);
    await psql(
      "CREATE TABLE a AS SELECT 'old' x; CREATE TABLE z AS SELECT md5(n::text) FROM generate_series(1, 5e5) n",
    );
    const file = join(cluster.dir, 'blog.dump');
    await ash.kith(['pg:backups:download', '-a', 'blog', '-o', file]);
    for (const source of [await backUp('blog'), file]) {
      await psql("UPDATE a SET x = 'new'; TRUNCATE z");
      await ash.kith(['pg:backups:restore', source, '--table', 'a', '-a', 'blog', '--confirm', 'blog']);
      expect(await psql('SELECT x || (SELECT count(*) FROM z) FROM a')).toContain('old0');
    }
  },
);
