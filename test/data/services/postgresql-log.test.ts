// @module-tag postgresql
import { Client } from 'pg';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ServerLog } from '../../../agent/data/databases/postgres/log/server-log.ts';
import { setLogging } from '../../../agent/data/databases/postgres/log/set-logging.ts';
import { LineSplitter } from '../../../agent/dynos/runtimes/keeper/line-splitter.ts';
import type { AppId } from '../../../src/ids.ts';
import type { FailureNote } from '../../../src/interfaces/endings.ts';
import { postgresAddon } from '../addons/postgres-addon.ts';
import { query } from '../addons/postgres-process.ts';
import { ServiceProcess } from './service-process.ts';

const POLL = { timeout: 60_000 };
const logs: Record<string, string> = { shop: '', blog: '', server: '' };
const notes: FailureNote[] = [];
let service: ServiceProcess;
let admin: string;
let shop: Awaited<ReturnType<typeof postgresAddon>>;
let blog: typeof shop;

beforeAll(async () => {
  service = await ServiceProcess.make('postgresql');
  const log = new ServerLog({
    logs: { append: ({ app, text }) => void (logs[app] += `${text}\n`) },
    endings: { note: (note) => void notes.push(note) },
    ownerOf: (id) => ({
      app: (id === shop.uuid ? 'shop' : 'blog') as AppId,
      label: '',
      connections: shop.connections,
    }),
  });
  let seq = 0;
  const lines = new LineSplitter((bytes, start, end) => {
    seq += 1;
    logs['server'] +=
      `${log.read({ seq, timeUs: Date.now() * 1_000, text: bytes.toString('utf8', start, end) }) ?? ''}\n`;
  });
  service.start().stdout?.on('data', (data: Buffer) => lines.push(data));
  await service.opened();
  admin = `postgres://kith:${encodeURIComponent(service.password)}@127.0.0.1:${service.port}/postgres`;
  [shop, blog] = [await postgresAddon(admin), await postgresAddon(admin)];
  await shop.sql(
    `CREATE TABLE invoices (code text PRIMARY KEY); INSERT INTO invoices VALUES ('hush1'), ('hush2')`,
  );
}, 200_000);
afterAll(() => service[Symbol.asyncDispose]());

async function connect(url: string): Promise<Client> {
  const client = new Client(url).on('error', () => {});
  await client.connect();
  onTestFinished(() => client.end());
  return client;
}

test("logs a slow statement for its app, without a restart and with an admin's threshold", async () => {
  await query(admin, `ALTER SYSTEM SET log_min_duration_statement = '200ms'`);
  await setLogging(await connect(admin));
  await expect.poll(shop.inspect, POLL).toMatchObject({ logs_to_app: true });
  const client = await connect(shop.url);
  await client.query(`SELECT pg_sleep(0.3), $1::text, -- hush\n $a$\nhush$a$`, ['hush']);
  await expect.poll(() => logs['shop'], POLL).toContain(' ms: SELECT pg_sleep(?), $1::text, ?\n');
  await client.query(
    `BEGIN; SET ROLE NONE; ALTER ROLE CURRENT_USER PASSWORD 'hush'; SELECT pg_sleep(0.3); ROLLBACK`,
  );
  for (const sql of [
    `INSERT INTO invoices VALUES ('hush1')`,
    `SELECT 'hush'::int`,
    `DO $$ BEGIN RAISE 'hush'; END $$`,
  ])
    await expect(client.query(sql)).rejects.toThrow(/./);
});

test('names who blocks whom, even while the plan has no connection left', async () => {
  const [holder, waiter] = [await connect(shop.url), await connect(shop.url)];
  await holder.query('BEGIN; LOCK invoices');
  const waiting = waiter.query(`SELECT FROM invoices WHERE code = 'hush'`);
  while (await connect(shop.url).catch(() => null));
  await expect
    .poll(() => notes.find(({ kind }) => kind === 'lock-wait')?.lines.join(), POLL)
    .toMatch(/waits for a lock \(AccessShareLock on a table or index\), held by process \d+/);
  await expect
    .poll(() => logs['shop'], POLL)
    .toMatch(/code = \?\) is blocked by .*idle in transaction.*LOCK invoices/);
  await expect.poll(() => logs['shop'], POLL).toContain('Too many connections');
  expect(await shop.inspect()).toMatchObject({
    connections: 20,
    connection_limit: 20,
    blockers: [{}],
    bytes: expect.any(Number),
  });
  expect((await shop.outliers()).statements).not.toEqual([]);
  await holder.query('COMMIT');
  await waiting;
  const before = notes.length;
  await shop.dump();
  expect(notes.slice(before).filter(({ kind }) => kind === 'refused-connection')).toEqual([]);
});

test("hides a value in MySQL's quotes, which PostgreSQL rejects only once it has the lock", async () => {
  const [holder, waiter] = [await connect(shop.url), await connect(shop.url)];
  await holder.query('BEGIN; LOCK "invoices"');
  const waiting = waiter.query('UPDATE "invoices" SET "code" = "hush"').catch(String);
  await expect
    .poll(shop.inspect, POLL)
    .toMatchObject({ blockers: [{ blocked_query: 'UPDATE "invoices" SET "code" = ?' }] });
  await holder.query('COMMIT');
  expect(await waiting).toContain('column "hush" does not exist');
});

test('reports a deadlock', async () => {
  const clients = [await connect(shop.url), await connect(shop.url)];
  const remove = (row: number) => `DELETE FROM invoices WHERE code = 'hush${row}'`;
  await Promise.all(clients.map((client, index) => client.query(`BEGIN; ${remove(1 + index)}`)));
  await Promise.allSettled(clients.map((client, index) => client.query(remove(2 - index))));
  await expect
    .poll(() => logs['shop'], POLL)
    .toMatch(/Deadlock: process \d+ and process \d+ .*WHERE code = \?\n/);
});

test('shows no value anywhere, and nothing to another app', async () => {
  expect(service.said).toContain('hush');
  expect(JSON.stringify([logs, notes, await shop.outliers()])).not.toContain('hush');
  expect(logs['server']).toContain('violates unique constraint "invoices_pkey"');
  expect(logs['blog']).toBe('');
});

test('lists and resets the statements of one add-on, and leaves no extension behind', async () => {
  await blog.sql('SELECT 1 AS posts');
  await blog.dump();
  expect((await shop.outliers(true)).statements).toEqual([]);
  expect((await blog.outliers()).statements).toMatchObject([
    { query: 'SELECT $1 AS posts', calls: 1, share: 1 },
  ]);
  expect(await query(admin, 'SELECT extname FROM pg_extension')).toEqual([{ extname: 'plpgsql' }]);
});

test("removes only Kith's settings beside an admin's prefix, and says what a server without the library needs", async () => {
  const stored = `SELECT name FROM pg_file_settings WHERE sourcefile LIKE '%auto.conf'`;
  await query(admin, 'ALTER SYSTEM RESET ALL');
  await query(admin, 'ALTER SYSTEM SET log_lock_waits = on');
  await setLogging(await connect(admin));
  await query(admin, `ALTER SYSTEM SET log_line_prefix = '%m '`);
  await setLogging(await connect(admin));
  expect(await query(admin, stored)).toEqual([{ name: 'log_lock_waits' }, { name: 'log_line_prefix' }]);
  await query(admin, 'ALTER SYSTEM SET shared_preload_libraries = auto_explain');
  await service.stop();
  service.start();
  await service.opened();
  expect((await shop.outliers()).why_unavailable).toContain('restart the server');
});
