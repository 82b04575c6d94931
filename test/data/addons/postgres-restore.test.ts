// @module-tag postgresql
import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lockOutLogins } from '../../../agent/data/databases/postgres/postgres-lock-out.ts';
import { startHere } from '../../../agent/data/databases/program.ts';
import type { ServerDyno } from '../../../agent/data/databases/server-dyno.ts';
import { dumpDatabase } from '../../../agent/data/databases/postgres/postgres-programs.ts';
import { scriptOf } from '../../../cli/lib/deploys/import/postgres-data.ts';
import { openDump } from '../../../src/data/databases/postgres-contents.ts';
import { INTERNAL_HOST } from '../../../src/lib/names/internal-host.ts';
import { BY_BYTES, ENGLISH, postgresAddon, SWEDISH } from './postgres-addon.ts';
import { PostgresProcess, query } from './postgres-process.ts';

const EXTENSIONS = "SELECT extname FROM pg_extension WHERE extname <> 'plpgsql'";
let server: PostgresProcess;
let shop: Awaited<ReturnType<typeof postgresAddon>>;
let dump: Buffer;

beforeAll(async () => {
  server = await PostgresProcess.start();
  await query(server.url, `CREATE ROLE maker LOGIN CREATEROLE CREATEDB PASSWORD 'x'`);
  shop = await postgresAddon(server.url);
  await shop.sql('CREATE SCHEMA "Geo"; CREATE EXTENSION cube SCHEMA "Geo"');
  await shop.asAdmin('CREATE EXTENSION earthdistance SCHEMA "Geo"; CREATE EXTENSION bloom');
  await shop.sql(`CREATE TABLE shops AS SELECT 1 AS n, NULL::"Geo".earth AS place; CREATE INDEX ON shops USING bloom (n);
    CREATE MATERIALIZED VIEW loader AS SELECT rolsuper FROM pg_roles WHERE rolname = current_user`);
  dump = await shop.dump();
});
afterAll(() => server[Symbol.asyncDispose]());

function asImport(archive: Buffer): Promise<Buffer> {
  const survey = { major: 13, follower: false, path: "'public'", extensions: [], triggers: [] };
  return buffer(scriptOf(survey, process.env, (file) => writeFile(file, archive)));
}

test.each([false, true])(
  "restores a superuser's extensions in place and elsewhere (reset: %s)",
  async (resets) => {
    await shop.sql('DELETE FROM shops');
    for (const addon of [shop, await postgresAddon(server.url)]) {
      await addon.restore(dump, resets);
      expect(await addon.sql('SELECT n, rolsuper FROM shops, loader')).toEqual([{ n: 1, rolsuper: false }]);
      expect(await addon.sql("SELECT FROM pg_proc WHERE proname LIKE 'kith%'")).toEqual([]);
    }
  },
);

test('creates the extensions of an import', async () => {
  const addon = await postgresAddon(server.url);
  await addon.restore(await asImport(dump), true);
  expect(await addon.sql(EXTENSIONS)).toHaveLength(3);
});

test('leaves no extension behind after a failure, and names a missing package', async () => {
  const addon = await postgresAddon(server.url);
  await expect(addon.restore(dump.subarray(0, -20))).rejects.toThrow('pg_restore failed');
  expect(await addon.sql(EXTENSIONS)).toEqual([]);
  const unknown = Buffer.from(dump.toString('latin1').replaceAll('bloom', 'gloom'), 'latin1');
  await expect(addon.restore(unknown)).rejects.toThrow('"gloom", which the server lacks');
});

test('restores an unlisted extension in place and from the trash, but not from an upload', async () => {
  const [old, fresh] = [await postgresAddon(server.url), await postgresAddon(server.url)];
  await old.asAdmin('CREATE EXTENSION dblink');
  const linked = await old.dump();
  await old.restore(linked);
  await expect(fresh.restore(linked)).rejects.toThrow('"dblink", which apps may not create');
  await fresh.refill(linked);
  expect(await fresh.sql(EXTENSIONS)).toEqual([{ extname: 'dblink' }]);
});

test("does not create an extension whose script could call the app's function", async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql("CREATE FUNCTION cube_dim(int) RETURNS int LANGUAGE sql AS 'SELECT 1'");
  await expect(addon.restore(dump)).rejects.toThrow('function public.cube_dim(integer)');
});

test("restores a dump with Heroku's objects, even without a superuser", async () => {
  const heroku = await postgresAddon(server.url);
  await heroku.sql('CREATE TABLE cats AS SELECT 1 AS n');
  await heroku.asAdmin(`CREATE SCHEMA heroku_ext; CREATE EXTENSION pg_stat_statements SCHEMA heroku_ext; CREATE SCHEMA _heroku;
    CREATE FUNCTION _heroku.create_ext() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
    CREATE EVENT TRIGGER log_create_ext ON ddl_command_end EXECUTE FUNCTION _heroku.create_ext()`);
  const archive = await heroku.dump();
  for (const admin of [server.url, server.urlOf('maker', 'x')]) {
    const addon = await postgresAddon(admin);
    for (const resets of [false, false, true]) await addon.restore(archive, resets);
    expect(await addon.sql('TABLE cats')).toEqual([{ n: 1 }]);
  }
});

test('reads on until the table of contents is complete', async () => {
  const { contents } = await openDump(Readable.from([...dump].map((byte) => Buffer.of(byte))), 16);
  expect(contents?.entries.at(-1)).toMatchObject({ type: 'MATERIALIZED VIEW DATA', name: 'loader' });
});

test('rejects a locked-out app that is logging in while its role opens for a load', async () => {
  const { uuid, url } = await postgresAddon(server.url);
  const { hostname, port, username, password, pathname } = new URL(url);
  const dyno: ServerDyno = { start: (...program) => Promise.resolve(startHere(...program)) };
  await lockOutLogins(dyno, new URL(server.url), [uuid], new AbortController().signal);
  const app = new Client({
    host: hostname,
    port: Number(port),
    user: username,
    database: pathname.slice(1),
    // The server has read the stored password by the time it asks for the client's.
    password: async () => {
      await query(server.url, `ALTER ROLE ${username} LOGIN PASSWORD 'loader'`);
      return password;
    },
  });
  await expect(app.connect().then(() => app.end())).rejects.toThrow('authentication failed');
});

test("moves the app's extension to the dump's schema beside an unrelated extension of a superuser", async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(
    "CREATE SCHEMA ext; CREATE EXTENSION citext SCHEMA ext; CREATE TABLE cats AS SELECT 'Tom'::ext.citext AS name",
  );
  const archive = await addon.dump();
  await addon.sql('DROP SCHEMA ext CASCADE; CREATE EXTENSION citext');
  await addon.asAdmin('CREATE EXTENSION bloom');
  await addon.restore(archive);
  expect(await addon.sql('TABLE cats')).toEqual([{ name: 'Tom' }]);
});

test("gives an empty database the dump's order, and lets a used one keep its own", async () => {
  const old = await buffer(await dumpDatabase({ url: new URL(server.url) }, new AbortController().signal));
  const [empty, used] = [await postgresAddon(server.urlOf('maker', 'x')), await postgresAddon(server.url)];
  expect(await empty.order()).toBe(ENGLISH);
  expect(empty.message ?? '').not.toContain('does not sort');
  await new Client(empty.url).on('error', () => {}).connect();
  await empty.refill(old);
  await used.sql('CREATE TABLE cats ()');
  await used.restore(old, true);
  expect([await empty.order(), await used.order()]).toEqual([BY_BYTES, ENGLISH]);
  await expect(query(new URL(new URL(empty.url).pathname, used.url).href, '')).rejects.toThrow(
    'permission denied',
  );
  await empty.destroy();
});

test("imports the source's language, even if the host lacks its locale", async () => {
  const create = "CREATE DATABASE d WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE = 'sv_SE.UTF-8';\n";
  const { contents } = await openDump(Readable.from([await (await postgresAddon(server.url)).dump()]));
  const swedish = contents?.edited((entry) => (entry.type === 'DATABASE' ? { ...entry, create } : entry));
  const addon = await postgresAddon(server.url);
  await addon.restore(await asImport(swedish ?? Buffer.of()), true);
  expect(await addon.order()).toBe(SWEDISH);
});

test('says that a server of an older Kith must be updated to sort by language', async () => {
  const { message } = await postgresAddon(server.url.replace('127.0.0.1', INTERNAL_HOST));
  expect(message).toContain('kith providers:run');
});
