// @module-tag mariadb
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { LOAD_ARGS, readDump } from '../../../src/data/databases/mysql/read-dump.ts';
import { parseRows } from '../../../src/data/databases/mysql/sql-text.ts';
import { parseTarget, TARGET_SQL } from '../../../src/data/databases/mysql/target.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const fixture = (name: string) => readFileSync(join(import.meta.dirname, '../../fixtures/mysql', name));
let socket = '';
const login = (user: string) => [
  '--no-defaults',
  '-S',
  socket,
  '-u',
  user,
  '--default-character-set=utf8mb4',
];
const query = (sql: string, database = 'app') =>
  execFileSync('mariadb', [...login('root'), '-BNe', sql, database], {
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();

beforeAll(async () => {
  const dir = await tempDir();
  socket = join(dir.path, 'socket');
  mkdirSync(join(dir.path, 'data'));
  const options = ['--no-defaults', `--datadir=${dir.path}/data`, `--user=${userInfo().username}`];
  execFileSync('mariadb-install-db', [
    ...options,
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
  ]);
  const server = spawn('mariadbd', [...options, `--socket=${socket}`, '--skip-networking'], {
    stdio: 'ignore',
    env: { PATH: `${process.env['PATH']}:/usr/sbin` },
  });
  await vi.waitFor(() => query('CREATE USER app@localhost; GRANT ALL ON app.* TO app@localhost', 'mysql'), {
    timeout: 60_000,
    interval: 200,
  });
  return async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
    await dir[Symbol.asyncDispose]();
  };
}, 120_000);

beforeEach(
  () => void query('DROP DATABASE IF EXISTS app; CREATE DATABASE app CHARACTER SET utf8mb4', 'mysql'),
);

/** Loads as a user who owns only one database. @returns the client's errors */
async function load(file: Buffer, tables?: readonly string[]): Promise<string> {
  const { sql } = readDump(Readable.from([file]), {
    target: parseTarget(parseRows(`${query(TARGET_SQL)}\n`)),
    tables,
  });
  return spawnSync('mariadb', [...login('app'), ...LOAD_ARGS, 'app'], {
    input: await buffer(sql),
  }).stderr.toString();
}

function expectShop(): void {
  expect(query('SELECT name FROM loud ORDER BY name')).toBe("O'Neil \\\\!\nZoë 😀!");
  expect(query("SELECT hex(raw), hex(body), doc, twice FROM `odd;'name`").split('\t')).toEqual([
    '00FF27225C0D0A1AE25C3B',
    Buffer.from('a\r\nDELIMITER $$\n\\! ls /* COLLATE utf8mb4_0900_ai_ci `shop`.`orders`')
      .toString('hex')
      .toUpperCase(),
    '["é"]',
    '2',
  ]);
  expect(query("INSERT INTO orders VALUES (3, 1, 'x') RETURNING note; CALL slash()")).toBe('new; x\n\\\\\t3');
  expect(query('SHOW CREATE TRIGGER noted')).toContain("It's a comment");
  expect(query('SHOW EVENTS')).toContain('tidy\tapp@localhost');
}

test('a dump of MySQL 8 loads into MariaDB', async () => {
  expect(await load(fixture('mysql-8.4.sql'))).toBe('');
  expectShop();
});

test('a dump of MariaDB loads under another name and user', async () => {
  query('CREATE DATABASE shop CHARACTER SET utf8mb4');
  execFileSync('mariadb', [...login('root'), '--comments', 'shop'], { input: fixture('shop.sql') });
  const file = execFileSync('mariadb-dump', [...login('root'), '-RE', '--add-drop-database', '-B', 'shop']);
  query('DROP DATABASE shop');
  expect(await load(file)).toBe('');
  expectShop();
});

test("phpMyAdmin's export loads with CRLF, also over itself", async () => {
  const file = Buffer.from(`\uFEFF${fixture('phpmyadmin.sql').toString().replaceAll('\n', '\r\n')}`);
  expect([await load(file), await load(file)]).toEqual(['', '']);
  expect(query("SELECT count(*) FROM names WHERE name IN ('two\\r\\nlines', 'Ann')")).toBe('2');
  expect(query('INSERT INTO orders VALUES (1, 1) RETURNING id')).toBe('101');
});

test('rows stay even if the dump lacks its COMMIT', async () => {
  await load(Buffer.from('SET autocommit = 0; CREATE TABLE t (a int); INSERT INTO t VALUES (1);'));
  expect(query('SELECT a FROM t')).toBe('1');
});

test('one table comes back, and the rows that refer to it stay', async () => {
  await load(fixture('mysql-8.4.sql'));
  query("UPDATE customers SET name = id; INSERT INTO orders VALUES (3, 1, 'x')");
  expect(await load(fixture('mysql-8.4.sql'), ['customers'])).toBe('');
  expect(query('SELECT name, count(*) FROM customers c JOIN orders ON customer = c.id WHERE c.id = 1')).toBe(
    'Zoë 😀\t2',
  );
  expect(() => query('INSERT INTO orders VALUES (4, 9, NULL)')).toThrow(/foreign key/);
});

test("the server's error names the line of the file", async () => {
  const lines = fixture('mysql-8.4.sql').toString('latin1').split('\n');
  for (const start of ['CREATE TABLE `orders`', 'INSERT INTO `orders`', 'CREATE DEFINER']) {
    const at = lines.findIndex((line) => line.startsWith(start));
    const broken = lines.with(at, lines[at]?.replace('(', '((') ?? '').join('\r\n');
    expect(await load(Buffer.from(broken, 'latin1'))).toContain(`ERROR 1064 (42000) at line ${at + 1}:`);
  }
});
