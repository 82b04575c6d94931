// @module-tag postgresql
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lockOutLogins } from '../../../agent/data/databases/postgres/postgres-lock-out.ts';
import { startHere } from '../../../agent/data/databases/program.ts';
import type { ServerDyno } from '../../../agent/data/databases/server-dyno.ts';
import { dumpDatabase } from '../../../agent/data/databases/postgres/postgres-programs.ts';
import { scriptOf } from '../../../cli/lib/deploys/import/postgres-data.ts';
import { parseArchive } from '../../../src/data/databases/postgres-archive.ts';
import { openDump } from '../../../src/data/databases/postgres-contents.ts';
import { INTERNAL_HOST } from '../../../src/lib/names/internal-host.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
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
  const survey = { major: 13, follower: false, path: '"$user", public', extensions: [], unportable: [] };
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
  const { contents } = await openDump(Readable.from([...dump].map((byte) => Buffer.of(byte))), 256);
  expect(contents?.entries.at(-2)).toMatchObject({ type: 'MATERIALIZED VIEW DATA', name: 'loader' });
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

function pgDump(url: string, ...args: string[]): Buffer {
  return execFileSync('pg_dump', ['--format=custom', ...args, url]);
}

/** A database that Kith does not run. Returns the superuser's URL. */
async function foreign(name: string, sql: string, options = ''): Promise<string> {
  await query(server.url, `CREATE DATABASE ${name} ${options}`);
  const url = new URL(`/${name}`, server.url).href;
  await query(url, sql);
  return url;
}

const TABLES = "SELECT string_agg(relname, ' ' ORDER BY relname) AS names FROM pg_stat_user_tables";

test("Kith's dump gives exactly its database, in place and in another add-on", async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE SCHEMA "é x"; CREATE EXTENSION citext SCHEMA "é x";
    CREATE TABLE "é x".users AS SELECT 'Ann'::"é x".citext AS name;
    CREATE TABLE days (n int PRIMARY KEY) PARTITION BY RANGE (n); CREATE TABLE rest PARTITION OF days DEFAULT;
    CREATE FUNCTION one() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1';
    CREATE FUNCTION plus(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + one()';
    CREATE TABLE notes AS SELECT generate_series(1, 3) AS n;
    ALTER FUNCTION plus SET search_path = public; CREATE INDEX ON notes (plus(n)); ALTER FUNCTION plus RESET ALL;
    ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
    CREATE POLICY first ON notes TO CURRENT_USER USING (n = 1); CREATE MATERIALIZED VIEW seen AS TABLE notes;
    CREATE PUBLICATION feed FOR TABLE days; SELECT lo_from_bytea(77, 'large');
    ALTER DATABASE ${new URL(addon.url).pathname.slice(1)} SET search_path = public, "é x", "it's; $$ \\";
    SET ROLE NONE; ALTER ROLE SESSION_USER IN DATABASE ${new URL(addon.url).pathname.slice(1)} SET timezone = 'Asia/Tokyo'`);
  const state = `SELECT (${TABLES}), current_setting('search_path') AS path, current_setting('timezone') AS zone,
    current_setting('work_mem') AS memory, (SELECT count(*) FROM users WHERE name = 'ann') AS anns,
    ARRAY(SELECT proconfig::text FROM pg_proc WHERE proname = 'plus') AS pinned,
    ARRAY(TABLE notes) AS notes, ARRAY(TABLE seen) AS seen, ARRAY(SELECT tablename::text FROM pg_publication_tables) AS fed,
    ARRAY(SELECT lo_get(oid)::text FROM pg_largeobject_metadata) AS objects`;
  const [saved, archive] = [await addon.sql(state), await addon.dump()];
  await addon.sql(`CREATE TABLE later (); CREATE VIEW newer AS TABLE notes; SELECT lo_create(78);
    ALTER DATABASE ${new URL(addon.url).pathname.slice(1)} SET work_mem = '9MB'`);
  for (const target of [addon, await postgresAddon(server.url)]) {
    expect(await target.restore(archive, null)).toEqual([
      ...(target === addon ? [expect.stringContaining('"public.later"')] : []),
      expect.stringContaining('public.seen may lack rows'),
    ]);
    expect(await target.sql(state)).toEqual(saved);
    expect(await target.count()).toMatchObject({ 'public.notes': 3 });
    expect(await target.asAdmin("SELECT reltuples FROM pg_class WHERE relname = 'notes'")).toEqual([
      { reltuples: 3 },
    ]);
  }
  // The mark does not disturb PostgreSQL's own tools.
  await using dir = await tempDir();
  const file = join(dir.path, 'dump');
  await writeFile(file, dump);
  const plain = await foreign('plain', 'SELECT');
  execFileSync('pg_restore', ['--jobs=2', '--no-owner', '--dbname', plain, file]);
  expect(await query(plain, 'SELECT n FROM shops')).toEqual([{ n: 1 }]);
});

test('asks before it drops the tables that a foreign file lacks, and saves the data only once it goes on', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql('CREATE TABLE cats AS SELECT 1 AS n; CREATE TABLE dogs ()');
  const cats = pgDump(addon.url, '--table=cats');
  await addon.sql('DELETE FROM cats');
  const full = () => Promise.reject(new Error('The trash is full'));
  await expect(addon.restore(cats, null, full)).rejects.toMatchObject({
    code: 'confirmation_required',
    message: expect.stringContaining('"public.dogs"'),
  });
  await expect(addon.restore(cats, true, full)).rejects.toThrow('The trash is full');
  expect(await addon.sql('TABLE cats')).toEqual([]);
  await addon.restore(cats, false);
  expect(await addon.sql(`SELECT (${TABLES}), n FROM cats`)).toEqual([{ names: 'cats dogs', n: 1 }]);
  expect(await addon.restore(cats, true)).toEqual(['Dropped the tables that the dump lacks: "public.dogs"']);
  await addon.restore(cats, null);
  expect(await addon.sql(TABLES)).toEqual([{ names: 'cats' }]);
  await (await postgresAddon(server.url)).restore(cats, null, full);
});

test.each(['reset', 'keep', 'import'])(
  'loses no row that an app commits during a load (%s)',
  async (kind) => {
    const addon = await postgresAddon(server.url);
    await addon.sql('CREATE TABLE orders (n int); CREATE TABLE users ()');
    const archive = await addon.dump();
    const committed: number[] = [];
    const state = { next: 0, isOver: false, saved: '' };
    const apps = ['', 'TABLE orders;', 'TABLE orders;', 'TABLE users;'].map(async (read) => {
      const app = new Client(addon.url);
      await app.connect();
      while (!state.isOver) {
        const n = state.next++;
        await app.query(`${read} INSERT INTO orders VALUES (${n})`).then(
          () => committed.push(n),
          () => null,
        );
      }
      await app.end();
    });
    const save = async () => {
      // A migration that waits for the load must not block the dump.
      const migration = addon.sql('ALTER TABLE users ADD name text').catch(() => null);
      const input = await addon.dump();
      state.saved = execFileSync('pg_restore', ['--data-only', '--file=-'], { input, encoding: 'utf8' });
      await migration;
    };
    await addon
      .restore(kind === 'import' ? await asImport(archive) : archive, kind !== 'keep', save)
      .finally(() => (state.isOver = true));
    await Promise.all(apps);
    const live = (await addon.sql('TABLE orders')).map(({ n }) => n);
    const found = new Set([...live, ...state.saved.split('\n').map((line) => Number.parseInt(line))]);
    expect(committed.length).toBeGreaterThan(live.length);
    expect(committed.filter((n) => !found.has(n))).toEqual([]);
  },
);

test('rolls back if the session that guards the dump for the trash ends', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql('CREATE TABLE cats (n int)');
  const archive = await addon.dump();
  await addon.sql('INSERT INTO cats VALUES (1)');
  const end = `SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND objid = 1 AND granted`;
  await expect(addon.restore(archive, true, async () => void (await addon.asAdmin(end)))).rejects.toThrow(
    'not saved',
  );
  expect(await addon.sql('TABLE cats')).toEqual([{ n: 1 }]);
});

test('loads a dump that has only rows or only tables only where no row is doubled or lost', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE pay (id serial); INSERT INTO pay DEFAULT VALUES; CREATE TABLE tags ();
    CREATE TABLE days (n int) PARTITION BY LIST (n); CREATE TABLE one PARTITION OF days DEFAULT`);
  const [rows, tables] = [pgDump(addon.url, '--data-only'), pgDump(addon.url, '--schema-only')];
  await addon.sql('INSERT INTO pay DEFAULT VALUES');
  await expect(addon.restore(rows, true)).rejects.toThrow('only rows');
  for (const resets of [null, false]) {
    await expect(addon.restore(rows, resets)).rejects.toThrow(/have rows already: "public.pay"$/);
    await expect(addon.restore(tables, resets)).rejects.toMatchObject({
      code: 'confirmation_required',
      message: expect.stringMatching(/drop their rows: "public.pay"$/),
    });
  }
  expect(await addon.sql('TABLE pay')).toHaveLength(2);
  await addon.restore(tables, true);
  await addon.restore(tables, null);
  await addon.restore(rows, null);
  expect(await addon.sql('TABLE pay')).toEqual([{ id: 1 }]);
});

test("leaves the database's settings alone if other tables stay", async () => {
  const url = await foreign(
    'zips',
    `CREATE TABLE zip AS SELECT 1 AS n; ALTER DATABASE zips SET search_path = legacy;
    ALTER DATABASE zips SET timezone = 'Asia/Tokyo'; ALTER DATABASE zips SET app.tenant = 'other'`,
  );
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE users AS SELECT 1 AS n; CREATE TABLE zip (n int);
    CREATE MATERIALIZED VIEW zones AS SELECT current_setting('timezone') AS zone FROM zip`);
  const [{ zone } = {}] = await addon.sql("SELECT current_setting('timezone') AS zone");
  const warnings = await addon.restore(pgDump(url), false);
  expect(warnings.join()).toMatch(/search_path, because.*TimeZone, because.*app.tenant, because/);
  const state = `SELECT zone, current_setting('timezone') AS now, current_setting('app.tenant', true) AS tenant FROM users, zones`;
  expect(await addon.sql(state)).toEqual([{ zone, now: zone, tenant: null }]);
});

test('names the materialized views that it has filled under forced row security', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE t AS SELECT 'a' AS tenant; CREATE VIEW v AS TABLE t; CREATE MATERIALIZED VIEW m AS TABLE v;
    CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM public.t';
    CREATE MATERIALIZED VIEW sums AS SELECT total(); CREATE TABLE open (); CREATE MATERIALIZED VIEW plain AS TABLE open;
    ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
    CREATE POLICY p ON t USING (tenant = current_setting('app.tenant', true))`);
  const warnings = await addon.restore(await addon.dump(), null);
  const commands = warnings.map((warning) => warning.split('run: ')[1] ?? warning).toSorted();
  expect(commands).toEqual(['REFRESH MATERIALIZED VIEW public.m', 'REFRESH MATERIALIZED VIEW public.sums']);
  await addon.sql(`SET app.tenant = 'a'; ${commands.join('; ')}`);
  expect(await addon.sql('SELECT tenant, total FROM m, sums')).toEqual([{ tenant: 'a', total: '1' }]);
  expect(await addon.restore(pgDump(addon.url, '--table=open'), false)).toEqual([]);
});

test("finds the tables in a schema that has the old role's name", async () => {
  await query(server.url, 'CREATE ROLE "Shop"');
  const url = await foreign(
    'named',
    `CREATE SCHEMA AUTHORIZATION "Shop"; SET ROLE "Shop"; CREATE TABLE users AS SELECT 1 AS n`,
  );
  const archive = pgDump(url);
  for (const input of [archive, await asImport(archive)]) {
    const addon = await postgresAddon(server.url);
    expect(await addon.restore(input, true)).toEqual([]);
    expect(await addon.sql('TABLE users')).toEqual([{ n: 1 }]);
  }
});

test('does not drop a newer partition that it was told to keep', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE days (n int PRIMARY KEY) PARTITION BY LIST (n);
    CREATE TABLE one PARTITION OF days FOR VALUES IN (1)`);
  const archive = await addon.dump();
  await addon.restore(archive, false);
  await addon.sql('CREATE TABLE two PARTITION OF days FOR VALUES IN (2)');
  await expect(addon.restore(archive, false)).rejects.toMatchObject({
    message: expect.stringContaining('public.two'),
    hint: expect.stringContaining('new add-on'),
  });
});

test('loads one table, and keeps the keys, views, policies and publications that depend on it', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE "Usérs" (id serial PRIMARY KEY, name varchar(9) COLLATE "C"); INSERT INTO "Usérs" VALUES (1, 'ann');
    CREATE TABLE posts (u int REFERENCES "Usérs" ON DELETE CASCADE DEFERRABLE) PARTITION BY LIST (u);
    CREATE TABLE rest PARTITION OF posts DEFAULT; INSERT INTO posts VALUES (1); COMMENT ON CONSTRAINT posts_u_fkey ON posts IS 'it''s';
    CREATE VIEW names WITH (security_barrier) AS SELECT id, name FROM "Usérs" GROUP BY id; GRANT SELECT ON names TO PUBLIC;
    CREATE VIEW above AS TABLE names; CREATE MATERIALIZED VIEW m AS TABLE "Usérs"; CREATE UNIQUE INDEX ON m (id);
    GRANT SELECT ON m TO PUBLIC; COMMENT ON COLUMN m.id IS '100%'; CREATE MATERIALIZED VIEW mm AS TABLE m; CREATE VIEW top AS TABLE mm;
    ALTER TABLE posts ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY p ON posts USING (u IN (SELECT id FROM "Usérs"));
    CREATE PUBLICATION feed FOR TABLE "Usérs" (id) WHERE (id > 0); CREATE PUBLICATION whole FOR TABLE "Usérs"`);
  const asAdmin = new URL(new URL(addon.url).pathname, server.url).href;
  const everything = () =>
    execFileSync('pg_dump', [asAdmin], { encoding: 'utf8' }).replaceAll(/^\\(un)?restrict .*/gm, '');
  const [saved, users] = [everything(), pgDump(addon.url, '--table="Usérs"')];
  await addon.sql(`UPDATE "Usérs" SET name = 'bob'`);
  expect(await addon.restore(users, false)).toEqual([]);
  expect(everything()).toBe(saved);
  expect(await addon.sql('SELECT above.name, top.id, u FROM above, top, posts')).toEqual([
    { name: 'ann', id: 1, u: 1 },
  ]);
});

test('loads a table and a materialized view that read kept objects', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE users (id int PRIMARY KEY); INSERT INTO users VALUES (1);
    CREATE TABLE posts (u int REFERENCES users); INSERT INTO posts VALUES (1);
    CREATE VIEW v AS TABLE posts; CREATE MATERIALIZED VIEW m AS TABLE v;
    ALTER TABLE users ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`);
  await addon.restore(pgDump(addon.url, '--table=posts', '--table=m'), false);
  expect(await addon.sql('SELECT u, ARRAY(TABLE users) AS seen FROM m')).toEqual([{ u: 1, seen: [] }]);
});

test("keeps a newer table's trigger and key when it loads a whole database", async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE users (id int PRIMARY KEY, boss int);
    CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'`);
  const archive = await addon.dump();
  await addon.sql(`ALTER TABLE users ADD FOREIGN KEY (boss) REFERENCES users; CREATE TABLE comments (u int REFERENCES users);
    CREATE TRIGGER t BEFORE INSERT ON comments FOR EACH ROW EXECUTE FUNCTION touch(); ALTER TABLE comments DISABLE TRIGGER t`);
  await addon.restore(archive, false);
  expect(
    await addon.sql(
      "SELECT conname, tgenabled FROM pg_constraint, pg_trigger WHERE contype = 'f' AND tgname = 't'",
    ),
  ).toEqual([{ conname: 'comments_u_fkey', tgenabled: 'D' }]);
});

test('changes nothing if it cannot keep an object, and gives a next step that loses no data', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE users (id int PRIMARY KEY); CREATE TABLE posts (u int REFERENCES users);
    INSERT INTO users VALUES (1); INSERT INTO posts VALUES (1)`);
  const [users, posts] = [pgDump(addon.url, '--table=users'), pgDump(addon.url, '--table=posts')];
  let rollbacks = 0;
  const afterRollback = async () => void (rollbacks += 1);
  const refuses = async (file: Buffer, message: RegExp, hint: string) =>
    expect(addon.load(Readable.from([file]), { afterRollback })).rejects.toMatchObject({
      message: expect.stringMatching(message),
      hint: expect.stringContaining(hint),
    });
  await refuses(pgDump(addon.url, '--data-only', '--table=users'), /only rows/, '--data-only');
  await addon.sql('DELETE FROM posts; UPDATE users SET id = 2; INSERT INTO posts VALUES (2)');
  await refuses(
    users,
    /^Cannot keep the foreign key posts_u_fkey on public.posts: Key \(u\)=\(2\)/,
    'both tables',
  );
  await refuses(posts, /posts_u_fkey/, 'both tables');
  await addon.sql(
    'DELETE FROM posts; ALTER TABLE users ADD age int; CREATE VIEW ages AS SELECT age FROM users',
  );
  await refuses(users, /^Cannot keep the view public.ages: column .*age.* does not exist$/, 'new add-on');
  await addon.sql("CREATE FUNCTION everyone() RETURNS SETOF users LANGUAGE sql AS 'TABLE users'");
  await refuses(
    users,
    /^Cannot drop table users.*function everyone\(\) depends on type users$/s,
    'new add-on',
  );
  expect(await addon.sql('SELECT id FROM users, ages')).toEqual([{ id: 2 }]);
  expect(rollbacks).toBe(4);
});

test('does not report a rollback if the connection is lost', async () => {
  const addon = await postgresAddon(server.url);
  const { contents } = await openDump(Readable.from([await addon.dump()]));
  const create = 'SET ROLE NONE; SELECT pg_terminate_backend(pg_backend_pid());';
  const archive = contents?.edited((entry) => entry, [{ type: 'NOTE', create }]);
  const afterRollback = () => Promise.reject(new Error('Rolled back'));
  await expect(addon.load(Readable.from([archive]), { afterRollback })).rejects.toThrow(
    'terminating connection',
  );
});

test("every kind of load brings a foreign dump's settings, and leaves out what needs other roles", async () => {
  await query(server.url, 'CREATE ROLE app; CREATE ROLE reader');
  const url = await foreign(
    'tuned',
    `CREATE TABLE s AS SELECT 1 AS n; ALTER TABLE s OWNER TO app;
    CREATE POLICY mine ON s TO app, reader USING (true);
    CREATE POLICY theirs ON s TO reader USING (true); COMMENT ON POLICY theirs ON s IS 'for reports';
    CREATE PUBLICATION everything FOR ALL TABLES;
    ALTER DATABASE tuned SET timezone = 'Europe/Prague'; ALTER ROLE app IN DATABASE tuned SET work_mem = '9MB';
    ALTER DATABASE tuned SET app.key = 'a\\''b'; ALTER DATABASE tuned SET log_statement = 'all';
    ALTER DATABASE tuned SET default_transaction_read_only = on`,
  );
  const archive = pgDump(url);
  await query(server.url, 'DROP DATABASE tuned');
  await query(server.url, 'DROP ROLE app, reader');
  const state = `SELECT current_setting('timezone') AS zone, current_setting('work_mem') AS memory,
    current_setting('log_statement') AS logs, current_setting('transaction_read_only') AS frozen,
    ARRAY(SELECT policyname::text FROM pg_policies WHERE roles = ARRAY[current_user]) AS policies,
    (SELECT count(*)::int FROM pg_stats WHERE tablename = 's') AS stats`;
  for (const [input, resets] of [
    [archive, null],
    [archive, true],
    [await asImport(archive), true],
  ] as const) {
    const addon = await postgresAddon(server.url);
    const warnings = await addon.restore(input, resets);
    expect(await addon.sql(state)).toEqual([
      { zone: 'Europe/Prague', memory: '9MB', logs: 'none', frozen: 'off', policies: ['mine'], stats: 1 },
    ]);
    if (input === archive) expect(warnings.join()).toMatch(/theirs.*everything/);
    expect(warnings.join()).toMatch(/log_statement.*default_transaction_read_only/);
    expect(await addon.sql('SHOW app.key')).toEqual([{ 'app.key': "a\\'b" }]);
  }
});

test('refuses invalid text from an SQL_ASCII dump, but restores a database that has some', async () => {
  const url = await foreign(
    'legacy',
    "CREATE TABLE people AS SELECT E'Zo\\353' AS name",
    "ENCODING 'SQL_ASCII' TEMPLATE template0",
  );
  const addon = await postgresAddon(server.url);
  for (const input of [pgDump(url), await asImport(pgDump(url))])
    await expect(addon.restore(input, true)).rejects.toMatchObject({
      hint: expect.stringContaining('--encoding'),
    });
  await addon.restore(pgDump(url, '--encoding=LATIN1'));
  expect(await addon.sql('TABLE people')).toEqual([{ name: 'Zoë' }]);
  execFileSync('psql', [addon.url], {
    input: Buffer.from(
      "SET client_encoding = 'SQL_ASCII';\nCOPY people FROM stdin;\nZo\xeb\n\\.\n",
      'latin1',
    ),
  });
  await addon.restore(await addon.dump(), null);
  expect(await addon.sql('SELECT octet_length(name) AS n FROM people ORDER BY 1')).toEqual([
    { n: 3 },
    { n: 4 },
  ]);
});

test('names the right that an administrator needs to dump forced row security', async () => {
  const addon = await postgresAddon(server.urlOf('maker', 'x'));
  await addon.sql('CREATE TABLE s (); ALTER TABLE s ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY');
  await expect(addon.dump()).rejects.toMatchObject({ hint: expect.stringContaining('"maker" BYPASSRLS') });
  const archive = pgDump(new URL(new URL(addon.url).pathname, server.url).href);
  expect(await addon.restore(archive)).toEqual([expect.stringContaining('BYPASSRLS')]);
  await expect(addon.count()).rejects.toMatchObject({ hint: expect.stringContaining('BYPASSRLS') });
});

test('computes materialized views with the saved settings, and restores those of the database and its login', async () => {
  const addon = await postgresAddon(server.url);
  const [database, username] = [new URL(addon.url).pathname.slice(1), new URL(addon.url).username];
  await addon.asAdmin(`ALTER DATABASE ${database} SET timezone = 'Asia/Tokyo'; ALTER DATABASE ${database} SET app.currency = '€';
    ALTER DATABASE ${database} SET client_encoding = 'LATIN1'; ALTER ROLE ${username} IN DATABASE ${database} SET app.key = 'old'`);
  await addon.sql(`CREATE TABLE sales AS SELECT '2026-01-01 20:00Z'::timestamptz AS at, '5 €' AS price;
    CREATE MATERIALIZED VIEW daily AS SELECT at::date::text, price, current_setting('app.currency') AS currency FROM sales`);
  const state =
    "SELECT *, current_setting('app.key') AS key, current_setting('app.later', true) AS later FROM daily";
  const [saved, archive] = [await addon.sql(state), await addon.dump()];
  await addon.asAdmin(`ALTER DATABASE ${database} SET app.later = 'x'; ALTER DATABASE ${database} SET datestyle = 'German';
    ALTER DATABASE ${database} SET temp_file_limit = '1GB'; ALTER ROLE ${username} IN DATABASE ${database} SET app.key = 'new'`);
  expect(await addon.restore(archive, null)).toEqual([
    expect.stringContaining('Kept the setting temp_file_limit'),
  ]);
  const other = await postgresAddon(server.url);
  await other.refill(archive);
  expect([await addon.sql(state), await other.sql(state)]).toEqual([saved, saved]);
});

test('leaves out a library that would end every login', async () => {
  const addon = await postgresAddon(server.url);
  const create = `ALTER DATABASE d SET local_preload_libraries TO 'gone';\nALTER DATABASE d SET session_preload_libraries TO 'gone';\n`;
  const { contents } = await openDump(Readable.from([await addon.dump()]));
  const archive =
    contents?.edited((entry) => entry, [{ type: 'DATABASE PROPERTIES', create }]) ?? Buffer.of();
  await addon.refill(archive);
  expect((await addon.restore(archive)).join()).toMatch(/local_preload.*session_preload/);
  expect(await addon.sql('SHOW local_preload_libraries')).toEqual([{ local_preload_libraries: '' }]);
});

test('counts hidden rows beside a writing app, and names a materialized view that it cannot fill', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE n AS SELECT 'a' AS tenant; CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM n;
    CREATE MATERIALIZED VIEW unused AS TABLE n WITH NO DATA; ALTER TABLE n ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
    CREATE POLICY p ON n USING (tenant = current_setting('app.tenant'))`);
  expect(await addon.restore(await addon.dump(), null)).toEqual([expect.stringContaining('"public.totals"')]);
  const app = new Client(addon.url);
  await app.connect();
  await app.query('BEGIN; LOCK n IN ROW EXCLUSIVE MODE');
  expect(await addon.count()).toEqual({ 'public.n': 1 });
  await app.end();
});

test.each([null, false])("restores in place beside a superuser's objects (reset: %s)", async (resets) => {
  const addon = await postgresAddon(server.url);
  await addon.sql('CREATE TABLE t AS SELECT 1 AS n');
  await addon.asAdmin(`CREATE PUBLICATION cdc FOR TABLE t; COMMENT ON PUBLICATION cdc IS 'feed'; CREATE SCHEMA ops;
    CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1'; COMMENT ON FUNCTION one IS 'one';
    CREATE TYPE mood AS ENUM ('ok'); CREATE VIEW ops.uptime AS SELECT 1; CREATE VIEW report AS TABLE t`);
  if (resets === false) await addon.asAdmin('DROP VIEW report');
  const archive = await addon.dump();
  await addon.asAdmin(
    'CREATE PUBLICATION later FOR TABLE t; CREATE PUBLICATION part FOR TABLE t WHERE (n > 1)',
  );
  const warnings = (await addon.restore(archive, resets)).join();
  expect(warnings).toMatch(
    /Kept the present function "public.one".*"part" of another role has lost the table public.t$/,
  );
  expect(warnings.includes('view "public.report"')).toBe(resets === null);
  expect(await addon.sql('SELECT pubname, n FROM pg_publication_tables, t ORDER BY 1')).toEqual([
    { pubname: 'cdc', n: 1 },
    { pubname: 'later', n: 1 },
  ]);
});

test('gives the cure if the large objects exceed the locks of the server', async () => {
  const addon = await postgresAddon(server.url);
  const empty = await addon.dump();
  await addon.sql('SELECT count(lo_create(0)) FROM generate_series(1, 30000)');
  await expect(addon.restore(empty, null)).rejects.toMatchObject({
    hint: expect.stringContaining('max_locks_per_transaction'),
  });
});

test('edits an archive whose table of contents is only partly known', () => {
  const partial = parseArchive(dump.subarray(0, 1_500));
  expect(partial?.isComplete).toBe(false);
  const start = partial?.edited((entry) => entry, [{ type: 'NOTE', create: 'SELECT 42;' }]) ?? Buffer.of();
  const input = Buffer.concat([start, dump.subarray(1_500)]);
  expect(execFileSync('pg_restore', ['--file=-'], { input, encoding: 'utf8' })).toMatch(/SELECT 42;.*COPY/s);
});

test('restores single tables with their parts, and keeps all others', async () => {
  const addon = await postgresAddon(server.url);
  await addon.sql(`CREATE TABLE customers (id serial PRIMARY KEY, name text UNIQUE); COMMENT ON COLUMN customers.name IS 'c';
    CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY, customer int REFERENCES customers) PARTITION BY RANGE (id);
    CREATE TABLE early PARTITION OF orders DEFAULT; CREATE INDEX ON orders (customer);
    CREATE VIEW names AS SELECT name FROM customers;
    CREATE TABLE zoo AS SELECT md5(n::text) FROM generate_series(1, 100000) n;
    INSERT INTO customers (name) VALUES ('Ann'); INSERT INTO orders (customer) VALUES (1)`);
  const night = await addon.dump();
  const load = (...tables: string[]) => addon.load(Readable.from([night]), { tables });
  const SHAPE = `SELECT (SELECT count(*) FROM pg_class WHERE oid >= 16384) AS relations,
    (SELECT count(*) FROM pg_constraint WHERE oid >= 16384) AS keys, (SELECT count(*) FROM pg_attrdef) AS defaults,
    col_description('customers'::regclass, 2)`;
  const shape = await addon.sql(SHAPE);
  const STATE =
    'SELECT name, (SELECT count(*) FROM orders)::int AS orders, (SELECT count(*) FROM zoo)::int AS zoo FROM names';
  await addon.sql(
    "UPDATE customers SET name = 'lost'; INSERT INTO orders (customer) VALUES (1); TRUNCATE zoo",
  );
  expect(await load('customers')).toEqual([]);
  expect(await addon.sql(STATE)).toEqual([{ name: 'Ann', orders: 2, zoo: 0 }]);
  await addon.sql("INSERT INTO customers (name) VALUES ('Bo'); INSERT INTO orders (customer) VALUES (2)");
  await expect(load('customers')).rejects.toThrow('foreign key');
  await expect(load('early')).rejects.toThrow('is a partition');
  await expect(load('order')).rejects.toThrow('no table "order"');
  await load('public.orders', 'customers');
  expect(await addon.sql(STATE)).toEqual([{ name: 'Ann', orders: 1, zoo: 0 }]);
  expect(await addon.sql(SHAPE)).toEqual(shape);
});
