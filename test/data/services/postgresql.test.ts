// @module-tag postgresql
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { postgresAddon } from '../addons/postgres-addon.ts';
import { query } from '../addons/postgres-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { owner, ServiceProcess } from './service-process.ts';

const WAIT = { withinMs: 60_000, everyMs: 50 };
let service: ServiceProcess;

beforeAll(async () => {
  service = await ServiceProcess.make('postgresql');
});
afterAll(() => service[Symbol.asyncDispose]());

function urlOf(password = service.password, port = service.port): string {
  return `postgres://kith:${encodeURIComponent(password)}@127.0.0.1:${port}/postgres`;
}

function answers(port = service.port): Promise<unknown> {
  return eventually(() => query(urlOf(service.password, port), 'SELECT 1'), WAIT);
}

async function words(): Promise<readonly unknown[]> {
  return (await query(urlOf(), 'SELECT word FROM words ORDER BY word')).map(({ word }) => word);
}

test('refuses to start without a volume', async () => {
  service.unmount();
  expect(await service.failure()).toContain('There is no volume');
  service.mount();
});

test('initializes an empty volume, even after an interrupted first start', async () => {
  const half = join(service.volume, 'postgresql.new');
  mkdirSync(half, { mode: 0o777 });
  service.start();
  await answers();
  await query(urlOf(), 'CREATE TABLE words (word text)');
  await query(urlOf(), `INSERT INTO words VALUES ('ant')`);
  expect(existsSync(half)).toBe(false);
  expect(service.said).not.toContain(service.password);
  // The server shares the host's network, and only the local router needs to connect.
  expect(service.said).toContain('listening on IPv4 address "127.0.0.1"');
  expect(service.said).not.toContain('0.0.0.0');
});

test('requires a password and restricts system databases to the administrator', async () => {
  await expect(query(urlOf('another'), 'SELECT 1')).rejects.toThrow(/authentication failed/);
  await query(urlOf(), `CREATE ROLE guest LOGIN PASSWORD 'guest'`);
  const guest = `postgres://guest:guest@127.0.0.1:${service.port}/postgres`;
  // On the first start, public access is revoked just after the server starts listening.
  await eventually(
    () => expect(query(guest, 'SELECT 1')).rejects.toThrow(/permission denied for database/),
    WAIT,
  );
});

test('accepts clients with and without TLS', async () => {
  const sql = 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
  expect(await query(`${urlOf()}?sslmode=no-verify`, sql)).toEqual([{ ssl: true }]);
  expect(await query(urlOf(), sql)).toEqual([{ ssl: false }]);
});

test('shuts down cleanly on SIGTERM with clients connected', async () => {
  const client = new Client({ connectionString: urlOf() });
  client.on('error', () => {});
  await client.connect();
  const asleep = expect(client.query('SELECT pg_sleep(600)')).rejects.toThrow(/terminat/);
  expect(await service.stop()).toBe(0);
  await asleep;
  expect(service.said).toContain('database system is shut down');
});

test('accepts queries as soon as it is up, even with a changed password', async () => {
  const before = service.password;
  service.password = 'new';
  service.start();
  await service.opened();
  await expect(query(urlOf(before), 'SELECT 1')).rejects.toThrow(/authentication failed/);
  expect(await words()).toEqual(['ant']);
});

test('keeps committed data after a kill, even if its pid has been reused', async () => {
  await query(urlOf(), `INSERT INTO words VALUES ('bee')`);
  // Make recovery take a noticeable time.
  await query(urlOf(), 'CREATE TABLE many AS SELECT generate_series(1, 500000) AS n');
  await service.stop('SIGKILL');
  const other = spawn('sleep', ['600'], owner);
  await once(other, 'spawn');
  const file = join(service.volume, 'postgresql', 'postmaster.pid');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^\d+/, String(other.pid)));
  try {
    service.start();
    await service.opened();
    expect(await query(urlOf(), 'SELECT count(*)::int AS n FROM many')).toEqual([{ n: 500_000 }]);
  } finally {
    other.kill('SIGKILL');
  }
  await eventually(() => service.said.includes('was not properly shut down'), WAIT);
  expect(await words()).toEqual(['ant', 'bee']);
});

test('makes a second server wait for the data lock', async () => {
  await using second = await ServiceProcess.make('postgresql');
  second.mountThatOf(service);
  second.start();
  await query(urlOf(), `INSERT INTO words VALUES ('cat')`);
  expect(second.said).toBe('');
  expect(await service.stop()).toBe(0);
  await answers(second.port);
  const found = await query(urlOf(service.password, second.port), 'SELECT count(*)::int AS n FROM words');
  expect(found).toEqual([{ n: 3 }]);
  expect(await second.stop()).toBe(0);
});

test('fits the plans to its size, and warns once they add up to more', async () => {
  const restart = async (memory: string): Promise<void> => {
    await service.stop();
    service.start({ KITH_MEMORY_MIB: memory });
    await service.opened();
  };
  await restart('512');
  const [one, two] = [await postgresAddon(urlOf()), await postgresAddon(urlOf())];
  const limits = async () => [await one.limit(), await two.limit()];
  expect([await one.changePlan('basic'), await two.changePlan('basic')]).toEqual([null, null]);
  expect(await two.changePlan('unlimited')).toMatch(/250 connections.*--size/);
  expect(await limits()).toEqual([100, 150]);
  await restart('1024');
  expect(await limits()).toEqual([100, 300]);
  await query(urlOf(), 'ALTER SYSTEM SET max_connections = 300');
  await restart('512');
  expect(await limits()).toEqual([100, null]);
  await query(urlOf(), 'ALTER SYSTEM RESET max_connections');
  await restart('512');
  expect(await limits()).toEqual([100, 150]);
  await service.stop();
});

test.each([
  ['ssl', 'off'],
  ['ssl_cert_file', 'missing.crt'],
])('starts without TLS if an admin has set %s to %s', async (name, value) => {
  const settings = join(service.volume, 'postgresql', 'postgresql.auto.conf');
  writeFileSync(settings, `${name} = '${value}'\n`, { flag: 'a' });
  service.start();
  await service.opened();
  expect(await query(urlOf(), 'SHOW ssl')).toEqual([{ ssl: 'off' }]);
  await query(urlOf(), `ALTER SYSTEM RESET ${name}`);
  await service.stop();
});

test('starts without TLS if it cannot make a certificate', async () => {
  mkdirSync(join(service.home, 'bin'));
  symlinkSync('/bin/false', join(service.home, 'bin', 'openssl'));
  service.start();
  await service.opened();
  expect(await query(urlOf(), 'SHOW ssl')).toEqual([{ ssl: 'off' }]);
  await service.stop();
  expect(service.said).toContain('offers no TLS');
});

test('leaves the data untouched if its PostgreSQL version is not installed', async () => {
  const file = join(service.volume, 'postgresql', 'PG_VERSION');
  const version = readFileSync(file, 'utf8');
  writeFileSync(file, '9\n');
  expect(await service.failure()).toMatch(/data requires PostgreSQL 9\. Installed versions: \d+/);
  writeFileSync(file, version);
});

test('keeps connections for a quiet add-on while others fill the server, and then lifts the limit', async () => {
  await using small = await ServiceProcess.make('postgresql');
  // Room for 40.
  small.start({ KITH_MEMORY_MIB: '104' });
  await small.opened();
  const admin = `postgres://kith:${encodeURIComponent(small.password)}@127.0.0.1:${small.port}/postgres`;
  const [busy, quiet] = [await postgresAddon(admin), await postgresAddon(admin)];
  await busy.changePlan('basic');
  const clients: Client[] = [];
  const connect = (url: string): Promise<boolean> => {
    const client = new Client(url).on('error', () => {});
    return client.connect().then(
      () => clients.push(client) > 0,
      () => false,
    );
  };
  const limited = () => query(admin, 'SELECT FROM pg_database WHERE datconnlimit > 0');
  while (await connect(busy.url));
  for (let count = 0; count < 10; count += 1) await eventually(() => connect(quiet.url), WAIT);
  await eventually(() => small.said.includes('The server is full'), WAIT);
  await eventually(async () => (await limited()).length === 2, WAIT);
  for (const client of clients.slice(-10)) await client.query('SELECT');
  await Promise.all(clients.map((client) => client.end()));
  await eventually(async () => (await limited()).length === 0, WAIT);
});
