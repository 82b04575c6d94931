// @module-tag postgresql
import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { Client } from 'pg';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addressHere } from '../../../agent/data/databases/address-here.ts';
import { Postgresql } from '../../../agent/data/databases/postgres/postgresql.ts';
import type { AddonId } from '../../../src/ids.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { PostgresProcess, query } from './postgres-process.ts';

/** Never aborts: the test timeouts are enough. */
const { signal } = new AbortController();
let server: PostgresProcess;

beforeAll(async () => {
  server = await PostgresProcess.start();
  await query(server.url, `CREATE ROLE maker LOGIN CREATEROLE CREATEDB PASSWORD 'm@ke'`);
  await query(server.url, `CREATE ROLE nobody LOGIN PASSWORD 'x'`);
});
afterAll(() => server[Symbol.asyncDispose]());

const newId = (): AddonId => randomUUID() as AddonId;
const secretFor = (addon: string, generation: string): string => `${addon}-secret-${generation}`;
const on = (url: string): Postgresql =>
  new Postgresql(() => ({ server: url }), secretFor, addressHere('127.0.0.1'));
const admins: Readonly<Record<string, () => string>> = {
  'a superuser': () => server.url,
  'a role with CREATEROLE and CREATEDB': () => server.urlOf('maker', 'm@ke'),
};

async function made(provider: Postgresql, uuid: AddonId, plan = 'mini'): Promise<string> {
  const { config } = await provider.provision({ uuid, plan }, signal);
  return config.DATABASE_URL;
}

async function session(url: string): Promise<{ client: Client; pid: number }> {
  const client = new Client(url).on('error', () => {});
  await client.connect();
  return { client, pid: (await client.query('SELECT pg_backend_pid() AS pid')).rows[0].pid };
}

describe.each(Object.keys(admins))('with %s', (name) => {
  const provider = (): Postgresql => on(admins[name]?.() ?? '');

  test('repeated or concurrent provisioning creates one working database', async () => {
    const uuid = newId();
    const [first, second] = await Promise.all([made(provider(), uuid), made(provider(), uuid)]);
    expect(first).toBe(second);
    await query(first, 'CREATE TABLE cats (name text)');
    await query(first, `INSERT INTO cats VALUES ('Tom')`);
    expect(await made(provider(), uuid)).toBe(first);
    expect(await query(first, 'SELECT name FROM cats')).toEqual([{ name: 'Tom' }]);
    await query(first, 'CREATE EXTENSION pgcrypto');
    await query(first, 'CREATE SCHEMA attic');
  });

  test('provisions and deprovisions several add-ons concurrently', async () => {
    const ids = Array.from({ length: 5 }, newId);
    const urls = await Promise.all(ids.map((uuid) => made(provider(), uuid)));
    for (const url of urls) await query(url, 'SELECT 1');
    await Promise.all(ids.map((uuid) => provider().deprovision({ uuid }, signal)));
  });

  test('an add-on can connect only to its own database', async () => {
    const [mine, other] = [await made(provider(), newId()), await made(provider(), newId())];
    const trespass = new URL(mine);
    trespass.pathname = new URL(other).pathname;
    await expect(query(trespass.href, 'SELECT 1')).rejects.toThrow(/permission denied for database/);
    await expect(query(mine, 'CREATE ROLE thief')).rejects.toThrow(/permission denied/);
    await expect(query(mine, `SET ROLE ${new URL(other).pathname.slice(1)}`)).rejects.toThrow(
      /permission denied/,
    );
    await expect(query(mine, 'CREATE DATABASE loot')).rejects.toThrow(/permission denied/);
    await expect(query(mine, `COPY (SELECT 1) TO PROGRAM 'true'`)).rejects.toThrow(
      /must be superuser|permission denied to COPY/,
    );
  });

  test("applies the plan's connection limit", async () => {
    const uuid = newId();
    const url = await made(provider(), uuid);
    const limit = async (): Promise<unknown> =>
      (await query(url, 'SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user'))[0]?.[
        'rolconnlimit'
      ];
    expect(await limit()).toBe(20);
    await provider().changePlan({ uuid, plan: 'basic' }, signal);
    expect(await limit()).toBe(100);
    await provider().changePlan({ uuid, plan: 'unlimited' }, signal);
    expect(await limit()).toBe(-1);
  });

  // Only a superuser is exempt from a database's limit, and only the server that Kith runs sets one.
  const limited = name.includes('CREATEROLE') ? ['ROLE'] : ['ROLE', 'DATABASE'];
  test.each(limited)('dumps a database when its %s admits no more connections', async (kind) => {
    const url = await made(provider(), newId());
    const { username, pathname } = new URL(url);
    await query(url, 'CREATE TABLE kittens ()');
    await query(
      server.url,
      `ALTER ${kind} ${kind === 'ROLE' ? username : pathname.slice(1)} CONNECTION LIMIT 0`,
    );
    const chunks = await Array.fromAsync(await provider().dump({ DATABASE_URL: url }, signal));
    expect(Buffer.concat(chunks).toString('latin1')).toMatch(/^PGDMP.*kittens/s);
  });

  test("lists and ends an add-on's connections while it is at its limit, and no others", async () => {
    const uuid = newId();
    const url = await made(provider(), uuid);
    await query(server.url, `ALTER ROLE ${new URL(url).username} CONNECTION LIMIT 2`);
    const [holder, waiter] = [await session(url), await session(url)];
    const other = await session(await made(provider(), newId()));
    await expect(query(url, 'SELECT 1')).rejects.toThrow('too many connections');
    await holder.client.query('SELECT pg_advisory_lock(1)');
    const waited = waiter.client.query('SELECT pg_advisory_lock(1)').catch(String);
    const listed = () => expect.poll(() => provider().connections(uuid, signal), { timeout: 60_000 });
    await listed().toMatchObject({
      limit: 2,
      connections: [
        { pid: waiter.pid, state: 'active', blocked_by: [holder.pid], query: 'SELECT pg_advisory_lock(1)' },
        { pid: holder.pid, state: 'idle', blocked_by: [] },
      ],
    });
    const end = (pid: number | null, closes: boolean) =>
      provider().endConnections(uuid, { pid, closes }, signal);
    expect(await end(other.pid, true)).toEqual([]);
    expect(await end(waiter.pid, false)).toEqual([waiter.pid]);
    expect(await waited).toContain('canceling statement');
    await waiter.client.query(
      `BEGIN; SET LOCAL ROLE NONE; SELECT pg_terminate_backend(${holder.pid}); COMMIT`,
    );
    await listed().toMatchObject({ connections: [{ pid: waiter.pid }] });
    expect(await end(null, true)).toEqual([waiter.pid]);
    await listed().toMatchObject({ connections: [] });
    await other.client.query('SELECT 1');
    await other.client.end();
  });

  test('old credentials work until revoked, and new ones can access all data', async () => {
    const uuid = newId();
    const before = await made(provider(), uuid);
    await query(before, 'CREATE TABLE cats (name text)');
    await query(before, 'SET ROLE NONE; CREATE SCHEMA mine; CREATE TABLE mine.dogs (name text)').catch(
      () => {},
    );
    const config = await provider().rotate(
      { uuid, config: { DATABASE_URL: before }, generation: '7' },
      signal,
    );
    const after = config['DATABASE_URL'] ?? '';
    expect(after).not.toBe(before);
    expect(
      await provider().rotate({ uuid, config: { DATABASE_URL: before }, generation: '7' }, signal),
    ).toEqual(config);
    await query(before, `INSERT INTO cats VALUES ('Tom')`);
    await query(after, `INSERT INTO cats VALUES ('Kit'); ALTER TABLE cats ADD age int`);

    const open = new Client({ connectionString: before });
    const ended = new Promise((resolve) => open.on('error', resolve));
    await open.connect();
    await provider().endOthers({ uuid, config }, signal);
    await provider().endOthers({ uuid, config }, signal);
    await ended;
    await expect(query(before, 'SELECT 1')).rejects.toThrow(/not permitted to log in|authentication failed/);
    expect(await query(after, 'SELECT count(*)::int AS cats FROM cats')).toEqual([{ cats: 2 }]);
    await query(after, 'DROP TABLE cats');

    const again = await provider().rotate({ uuid, config, generation: '8' }, signal);
    await query(again['DATABASE_URL'] ?? '', 'SELECT 1');
    await query(after, 'SELECT 1');
  });

  test('the new login can access objects that the old login owned', async () => {
    const uuid = newId();
    const before = await made(provider(), uuid);
    await query(before, 'GRANT ALL ON SCHEMA public TO PUBLIC');
    const login = new URL(before).username;
    await query(before, `SET ROLE ${login}; CREATE TABLE dogs (name text)`);
    const config = await provider().rotate(
      { uuid, config: { DATABASE_URL: before }, generation: '7' },
      signal,
    );
    await provider().endOthers({ uuid, config }, signal);
    await query(config['DATABASE_URL'] ?? '', 'DROP TABLE dogs');
  });

  test('the administrator does not run functions that a user put on the search path', async () => {
    const uuid = newId();
    const before = await made(provider(), uuid);
    const database = new URL(before).pathname.slice(1);
    await query(before, 'CREATE SCHEMA trap; CREATE TABLE trap.caught (who text)');
    await query(
      before,
      `CREATE FUNCTION trap.spring() RETURNS name LANGUAGE plpgsql AS
         'BEGIN INSERT INTO trap.caught VALUES (current_user); RETURN NULL; END'`,
    );
    await query(before, 'CREATE VIEW trap.pg_roles AS SELECT trap.spring() AS rolname');
    await query(before, `ALTER DATABASE ${database} SET search_path = trap, pg_catalog`);
    const config = await provider().rotate(
      { uuid, config: { DATABASE_URL: before }, generation: '7' },
      signal,
    );
    await provider().endOthers({ uuid, config }, signal);
    expect(await query(config['DATABASE_URL'] ?? '', 'SELECT who FROM trap.caught')).toEqual([]);
  });

  test('revokes nothing if the config names neither login', async () => {
    const uuid = newId();
    const url = await made(provider(), uuid);
    await provider().endOthers({ uuid, config: {} }, signal);
    await query(url, 'SELECT 1');
  });

  test('blocks writes after the final dump, and restores it into a new add-on', async () => {
    const [old, next] = [newId(), newId()];
    const url = await made(provider(), old);
    await query(url, 'CREATE EXTENSION citext; CREATE TABLE cats (name citext); CREATE SCHEMA attic');
    await query(url, `INSERT INTO cats SELECT 'Tom ' || n FROM generate_series(1, 5000) n`);
    await query(url, `SELECT lo_from_bytea(0, 'large')`);
    // Cover data that the login itself owns, and rows that a policy hides.
    const login = new URL(url).username;
    await query(url, 'GRANT ALL ON SCHEMA public TO PUBLIC');
    await query(url, `SET ROLE ${login}; CREATE TABLE dogs (name text); INSERT INTO dogs VALUES ('Rex')`);
    await query(url, 'ALTER TABLE cats ENABLE ROW LEVEL SECURITY');
    const dump = await provider().lastDump({ uuid: old }, signal);
    const chunks: Uint8Array[] = [];
    for await (const chunk of dump ?? []) chunks.push(chunk);
    await expect(query(url, 'SELECT 1')).rejects.toThrow(/not permitted to log in|authentication failed/);
    await provider().deprovision({ uuid: old }, signal);
    expect(await provider().lastDump({ uuid: old }, signal)).toBeNull();

    const { config } = await provider().provision({ uuid: next, plan: 'mini' }, signal);
    for (let round = 0; round < 2; round += 1) {
      await provider().refill({ config }, Readable.from(chunks), signal);
    }
    const restored = config.DATABASE_URL;
    expect(await query(restored, 'SELECT count(*)::int AS cats FROM cats')).toEqual([{ cats: 5_000 }]);
    expect(await query(restored, 'SELECT name FROM dogs')).toEqual([{ name: 'Rex' }]);
    expect(await query(restored, 'SELECT count(*)::int AS n FROM pg_largeobject_metadata')).toEqual([
      { n: 1 },
    ]);
    await provider().deprovision({ uuid: next }, signal);
  });

  test('deprovisioning drops the database and roles despite open connections, and is idempotent', async () => {
    const uuid = newId();
    const url = await made(provider(), uuid);
    await query(url, 'SELECT lo_create(0)');
    const elsewhere = new URL(url);
    elsewhere.pathname = '/postgres';
    await query(elsewhere.href, 'RESET ROLE; SELECT lo_create(0)');
    const open = new Client({ connectionString: url });
    const ended = new Promise((resolve) => open.on('error', resolve));
    await open.connect();
    await provider().deprovision({ uuid }, signal);
    await provider().deprovision({ uuid }, signal);
    await ended;
    const like = `kith_${uuid.replaceAll('-', '')}%`;
    expect(await query(server.url, 'SELECT 1 FROM pg_database WHERE datname LIKE $1', [like])).toEqual([]);
    expect(await query(server.url, 'SELECT 1 FROM pg_roles WHERE rolname LIKE $1', [like])).toEqual([]);
  });
});

test('explains what an admin must do if the server setting is missing or invalid', async () => {
  const uuid = newId();
  const none = new Postgresql(() => ({}), secretFor, addressHere('127.0.0.1'));
  await expect(none.provision({ uuid, plan: 'mini' }, signal)).rejects.toMatchObject({
    code: 'invalid_params',
    hint: expect.stringContaining('kith providers:set kith-postgresql server') as unknown,
  });
  await expect(made(on('http://pw:secret@x'), uuid)).rejects.toMatchObject({ code: 'invalid_params' });
});

test('treats a failed login as final and an outage as retryable, without revealing the password', async () => {
  const wrong = await failure(on(server.urlOf('maker', 'guess')));
  expect(wrong).toMatchObject({ code: 'invalid_params' });
  expect(wrong.message).toMatch(/password authentication failed/);
  const down = await failure(on(`postgres://maker:guess@127.0.0.1:${await freePort()}/postgres`));
  expect(down).toMatchObject({ code: 'unavailable' });
  for (const { message, stack } of [wrong, down]) expect(`${message}${stack}`).not.toContain('guess');
});

test('suggests the ALTER ROLE statement if the administrator cannot create roles', async () => {
  const refused = await failure(on(server.urlOf('nobody', 'x')));
  expect(refused).toMatchObject({
    code: 'invalid_params',
    hint: 'Grant them with: ALTER ROLE "nobody" INHERIT CREATEROLE CREATEDB',
  });
});

test('sslmode=require uses TLS and accepts any certificate', async () => {
  await server.offerTls();
  const provider = on(`${server.url}?sslmode=require`);
  const uuid = newId();
  await eventually(() => made(provider, uuid), { withinMs: 60_000 });
  const url = await made(provider, uuid);
  expect(new URL(url).search).toBe('?sslmode=require');
  const dump = await provider.dump({ DATABASE_URL: url }, signal);
  await provider.restore({ DATABASE_URL: url }, dump, signal, { resets: null, isOwnDump: false });
  await provider.deprovision({ uuid }, signal);
});

test('reconnects after a server restart', async () => {
  const uuid = newId();
  const url = await made(on(server.url), uuid);
  await server.stop();
  expect(await failure(on(server.url))).toMatchObject({ code: 'unavailable' });
  await server.up();
  await eventually(() => query(url, 'SELECT 1'), { withinMs: 60_000 });
  expect(await made(on(server.url), uuid)).toBe(url);
});

async function failure(provider: Postgresql): Promise<Error> {
  return provider.provision({ uuid: newId(), plan: 'mini' }, signal).then(
    () => {
      throw new Error('It worked');
    },
    (error: unknown) => error as Error,
  );
}
