// @module-tag postgresql
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { dumpDatabase, restoreDatabase } from '../../../agent/data/databases/postgres/postgres-programs.ts';
import { isWorking } from '../../../agent/data/databases/postgres/postgres-server.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { PostgresProcess, query } from './postgres-process.ts';

/** Never aborts: the test timeouts are enough. */
const { signal } = new AbortController();
let server: PostgresProcess;

beforeAll(async () => {
  server = await PostgresProcess.start();
  await query(server.url, 'CREATE DATABASE a');
  await query(server.url, 'CREATE DATABASE b');
  await query(
    database('a').url.href,
    `CREATE TABLE t AS SELECT g, md5(g::text) AS m FROM generate_series(1, 60000) g`,
  );
});
afterAll(() => server[Symbol.asyncDispose]());

function database(name: string): { readonly url: URL } {
  const url = new URL(server.url);
  url.pathname = `/${name}`;
  return { url };
}

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

async function* inPieces(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let from = 0; from < bytes.length; from += 50_000) yield bytes.subarray(from, from + 50_000);
}

test('restores a multi-megabyte dump in chunks into another database', async () => {
  const dump = await collect(await dumpDatabase(database('a'), signal));
  for (let round = 0; round < 2; round += 1) await restoreDatabase(database('b'), inPieces(dump), signal);
  expect(await query(database('b').url.href, 'SELECT count(*)::int AS n FROM t')).toEqual([{ n: 60_000 }]);
});

test('a reset drops newer objects, unless the dump is truncated', async () => {
  await query(server.url, "CREATE ROLE app LOGIN PASSWORD 'app'");
  await query(server.url, 'CREATE DATABASE migrated OWNER app');
  const url = Object.assign(database('migrated').url, { username: 'app', password: 'app' });
  const dump = await collect(await dumpDatabase(database('a'), signal));
  await query(url.href, 'CREATE TABLE t AS SELECT 1 AS g; CREATE VIEW later AS TABLE t');
  await expect(restoreDatabase({ url }, inPieces(dump.subarray(0, -200_000)), signal, 'all')).rejects.toThrow(
    'failed',
  );
  expect(await query(url.href, 'TABLE later')).toEqual([{ g: 1 }]);
  await restoreDatabase({ url }, inPieces(dump), signal, 'all');
  expect(await query(url.href, "SELECT count(*)::int AS n, to_regclass('later') AS later FROM t")).toEqual([
    { n: 60_000, later: null },
  ]);
});

test('a long statement counts as work, so that a large index does not end a restore', async () => {
  const { url } = database('b');
  expect(await isWorking(url, 'slow', signal)).toBe(false);
  const slow = query(`${url.href}?application_name=slow`, 'SELECT pg_sleep(600)').catch(() => {});
  await expect.poll(() => isWorking(url, 'slow', signal), { timeout: 60_000 }).toBe(true);
  await query(
    url.href,
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'slow'",
  );
  await slow;
});

test('kills the program when the reader stops or the signal aborts', async () => {
  for await (const chunk of await dumpDatabase(database('a'), signal)) {
    expect(chunk.length).toBeGreaterThan(0);
    break;
  }
  const over = new AbortController();
  const rest = await dumpDatabase(database('a'), over.signal);
  over.abort();
  await expect(collect(rest)).rejects.toThrow(/abort/i);
  await expect(restoreDatabase(database('b'), inPieces(Buffer.alloc(10)), over.signal)).rejects.toThrow(
    /abort/i,
  );
});

test('rejects programs beyond the concurrency limit with rate_limit', async () => {
  const over = new AbortController();
  const open = await Promise.all(Array.from({ length: 8 }, () => dumpDatabase(database('a'), over.signal)));
  await expect(dumpDatabase(database('a'), signal)).rejects.toMatchObject({ code: 'rate_limit' });
  over.abort();
  await Promise.allSettled(open.map(collect));
  await expect(collect(await dumpDatabase(database('a'), signal))).resolves.toBeInstanceOf(Buffer);
});

test("reports the server's error for a wrong password without revealing the password", async () => {
  const { url } = database('a');
  url.password = 'guess';
  const refused = expect(dumpDatabase({ url }, signal)).rejects;
  await refused.toThrow(/^(?!.*guess).*password authentication failed/s);
});

test('explains what to install if a program is missing or too old for the server', async () => {
  const dir = await tempDir();
  onTestFinished(() => dir[Symbol.asyncDispose]());
  vi.stubEnv('PATH', dir.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(dumpDatabase({ ...database('a'), folder: dir.path }, signal)).rejects.toMatchObject({
    code: 'unavailable',
    message: 'This host needs the program "pg_dump": it is not installed',
  });
  await expect(
    restoreDatabase({ ...database('a'), folder: dir.path }, inPieces(Buffer.alloc(10)), signal),
  ).rejects.toMatchObject({
    code: 'unavailable',
    message: 'This host needs the program "pg_restore": it is not installed',
  });
  const said = 'pg_dump: error: aborting because of server version mismatch';
  writeFileSync(join(dir.path, 'pg_dump'), `#!/bin/sh\necho '${said}' >&2\nexit 1\n`);
  chmodSync(join(dir.path, 'pg_dump'), 0o755);
  await expect(dumpDatabase({ ...database('a'), folder: dir.path }, signal)).rejects.toMatchObject({
    code: 'unavailable',
    message: `pg_dump on this host is too old: ${said}`,
  });
});

/**
 * Installs wrappers around the host's tools that pretend to be version `major`. From 17 on, `pg_restore` emits a
 * setting that older servers reject.
 */
function installTools(folder: string, major: number): void {
  const bin = join(folder, String(major), 'bin');
  mkdirSync(bin, { recursive: true });
  const setting = major < 17 ? '' : `| sed '0,/^SET lock_timeout/s//SET transaction_timeout = 0;\\n&/'`;
  const pgRestore = `#!/bin/bash
set -o pipefail
[ "$1" != --version ] || { echo 'pg_restore (PostgreSQL) ${major}.1'; exit; }
echo ${major} >>'${folder}/used'
pg_restore "$@" ${setting}`;
  for (const [name, text] of [
    ['pg_restore', pgRestore],
    ['psql', '#!/bin/sh\nexec psql "$@"'],
  ] as const) {
    writeFileSync(join(bin, name), text);
    chmodSync(join(bin, name), 0o755);
  }
}

test("restores with tools that match the server's version, or else with newer ones", async () => {
  await using dir = await tempDir('kith-tools-');
  const dump = await collect(await dumpDatabase(database('a'), signal));
  const [row] = await query(server.url, `SELECT current_setting('server_version_num')::int / 10000 AS major`);
  const own = Number(row?.['major']);
  const newer = Math.max(17, own + 1);
  const place = { ...database('b'), folder: dir.path };
  const count = () => query(place.url.href, 'SELECT count(*)::int AS n FROM t');
  for (const major of [newer, own]) {
    installTools(dir.path, major);
    await restoreDatabase(place, inPieces(dump), signal);
    expect(await count()).toEqual([{ n: 60_000 }]);
    await query(place.url.href, 'DELETE FROM t WHERE g > 10');
    // A truncated dump changes nothing.
    await expect(restoreDatabase(place, inPieces(dump.subarray(0, -200_000)), signal)).rejects.toThrow(
      'pg_restore failed',
    );
    expect(await count()).toEqual([{ n: 10 }]);
  }
  const used = readFileSync(join(dir.path, 'used'), 'utf8').trim().split('\n').map(Number);
  expect(used).toEqual([newer, newer, own, own]);
});
