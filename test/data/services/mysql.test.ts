// @module-tag mariadb
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ServiceProcess } from './service-process.ts';

const TEST_MS = 240_000;
let service: ServiceProcess;

function sql(text: string, [user, password] = ['kith', service.password]): string {
  const args = [
    '--no-defaults',
    '-h127.0.0.1',
    `-P${service.port}`,
    `-u${user}`,
    '-NB',
    '--local-infile',
    '-e',
    text,
  ];
  const { stdout, stderr } = spawnSync('mariadb', args, {
    env: { ...process.env, MYSQL_PWD: password },
    encoding: 'utf8',
  });
  return `${stdout}${/^ERROR.*/m.exec(stderr)?.[0] ?? ''}`.trim();
}

async function start(): Promise<void> {
  const child = service.start();
  const failed = new Promise((_, reject) => child.once('close', () => reject(new Error(service.said))));
  await Promise.race([service.opened(), failed]);
}

const note = (name: string): string => join(service.volume, 'mysql', `kith-${name}`);

beforeAll(async () => {
  service = await ServiceProcess.make('mysql');
  // As a first start leaves it when it is killed.
  mkdirSync(join(service.volume, 'mysql.new'));
  await start();
}, TEST_MS);
afterAll(() => service[Symbol.asyncDispose]());

test('only the administrator can log in to a new server', () => {
  expect(sql('SELECT User, Host FROM mysql.global_priv ORDER BY 1')).toBe('kith\t%\nmariadb.sys\tlocalhost');
  expect(sql('DO 1', ['kith', 'wrong'])).toContain('Access denied');
  expect(sql('DO 1', ['root', ''])).toContain('Access denied');
  expect(sql('SELECT COUNT(*) FROM mysql.db')).toBe('0');
  expect(service.said).not.toContain(service.password);
});

test('new databases use utf8mb4, and time zones have names', () => {
  expect(sql('CREATE DATABASE text; USE text; SELECT @@collation_database')).toBe('utf8mb4_unicode_ci');
  expect(sql("SELECT CONVERT_TZ('2020-07-01 12:00', 'UTC', 'Europe/Berlin')")).toBe('2020-07-01 14:00:00');
});

test("a database's user reaches neither files nor other databases", () => {
  sql("CREATE DATABASE shop; CREATE USER shop IDENTIFIED BY 'pw'; GRANT ALL ON shop.* TO shop");
  const asUser = (text: string): string => sql(`USE shop; ${text}`, ['shop', 'pw']);
  expect(asUser('SHOW DATABASES')).toBe('information_schema\nshop');
  expect(asUser('SELECT * FROM mysql.global_priv')).toContain('denied');
  expect(asUser(`SELECT LOAD_FILE('${note('series')}')`)).toBe('NULL');
  expect(asUser(`SELECT 1 INTO OUTFILE '${service.home}/out'`)).toContain('ERROR');
  expect(
    asUser(`CREATE TABLE t (a TEXT); LOAD DATA LOCAL INFILE '${note('series')}' INTO TABLE t`),
  ).toContain('ERROR');
  for (const engine of ['InnoDB', 'MyISAM'])
    asUser(`CREATE TABLE far${engine} (a INT) ENGINE=${engine} DATA DIRECTORY='${service.home}'`);
  expect(['shop', 'farMyISAM.MYD'].filter((name) => existsSync(join(service.home, name)))).toEqual([]);
});

test('commits survive a kill, and a new ADMIN_PASSWORD replaces the old', { timeout: TEST_MS }, async () => {
  const old = service.password;
  sql("CREATE DATABASE kept; CREATE TABLE kept.t (a TEXT); INSERT INTO kept.t VALUES ('here')");
  await service.stop('SIGKILL');
  service.password = 'another';
  await start();
  expect(sql('SELECT a FROM kept.t')).toBe('here');
  expect(sql('DO 1', ['kith', old])).toContain('Access denied');
});

test('refuses newer data, and upgrades older data once', { timeout: TEST_MS }, async () => {
  const series = readFileSync(note('series'), 'utf8');
  expect(await service.stop()).toBe(0);
  writeFileSync(note('series'), '99.1\n');
  expect(await service.failure()).toContain('The data requires MariaDB 99.1 or newer');
  for (const name of ['series', 'upgraded']) writeFileSync(note(name), '10.5\n');
  await start();
  expect(service.said).toContain('Upgrading the data');
  expect(['series', 'upgraded'].map((name) => readFileSync(note(name), 'utf8'))).toEqual([series, series]);
  expect(sql('SELECT a FROM kept.t')).toBe('here');
});
