// @module-tag postgresql
// @module-tag pgextwlist
import { Client } from 'pg';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ALLOWED_EXTENSIONS } from '../../../src/data/databases/postgres-extensions.ts';
import { postgresAddon } from '../addons/postgres-addon.ts';
import { ServiceProcess } from './service-process.ts';

let service: ServiceProcess;
const newAddon = () =>
  postgresAddon(`postgres://kith:${encodeURIComponent(service.password)}@127.0.0.1:${service.port}/postgres`);

beforeAll(async () => {
  service = await ServiceProcess.make('postgresql');
  service.start();
  await service.opened();
});
afterAll(() => service[Symbol.asyncDispose]());

test('lets apps create the listed extensions, and no others', async () => {
  const { sql } = await newAddon();
  expect(await sql('SHOW extwlist.extensions')).toEqual([
    { 'extwlist.extensions': ALLOWED_EXTENSIONS.join() },
  ]);
  // The tables show that the hooks leave the transaction's search path alone.
  for (const name of ALLOWED_EXTENSIONS.filter((each) => !/postgis|vector/.test(each)))
    await sql(`CREATE EXTENSION ${name} CASCADE; CREATE TABLE after_${name} ()`);
  expect(await sql("SELECT FROM pg_stat_statements WHERE query ~ 'secret'")).toEqual([]);
  await sql('CREATE EXTENSION IF NOT EXISTS bloom; DROP EXTENSION bloom; CREATE EXTENSION citext');
  await expect(sql('CREATE EXTENSION dblink')).rejects.toThrow('permission denied');
});

test('refuses an extension whose script could call a function that another session commits', async () => {
  const { sql, url } = await newAddon();
  const other = new Client(url);
  await other.connect();
  onTestFinished(() => other.end());
  await other.query("BEGIN; CREATE FUNCTION cube_dim(int) RETURNS int LANGUAGE sql AS 'SELECT 1'");
  const outcome = sql('CREATE EXTENSION earthdistance CASCADE').catch(String);
  await expect
    .poll(() => sql("SELECT FROM pg_locks WHERE mode = 'ShareRowExclusiveLock'"), { timeout: 60_000 })
    .not.toEqual([]);
  await other.query('COMMIT');
  expect(await outcome).toContain('function public.cube_dim(integer)');
  await expect(sql('BEGIN ISOLATION LEVEL SERIALIZABLE; CREATE EXTENSION bloom')).rejects.toThrow(
    'READ COMMITTED',
  );
  await sql('ALTER FUNCTION cube_dim RENAME TO shelf_size; CREATE EXTENSION earthdistance CASCADE');
});

test('keeps other sessions from renaming a schema while an extension is created', async () => {
  const { sql, url } = await newAddon();
  await sql('CREATE SCHEMA ext');
  const creating = new Client(url);
  await creating.connect();
  onTestFinished(() => creating.end());
  await creating.query('BEGIN; CREATE EXTENSION bloom SCHEMA ext');
  await expect(sql('SET lock_timeout = 50; ALTER SCHEMA ext RENAME TO other')).rejects.toThrow(
    'lock timeout',
  );
});

test("counts the constructor of a range type as the app's function", async () => {
  const { sql } = await newAddon();
  await sql('CREATE TYPE cube_dim AS RANGE (subtype = int); ALTER TYPE cube_dim RENAME TO span');
  await expect(sql('CREATE EXTENSION earthdistance CASCADE')).rejects.toThrow('function public.cube_dim(');
});

test('refuses to update a listed extension', async () => {
  const { sql } = await newAddon();
  await sql("CREATE EXTENSION amcheck VERSION '1.0'");
  await expect(sql('ALTER EXTENSION amcheck UPDATE')).rejects.toThrow('Only an administrator');
});

test(
  'lets an app create PostGIS only while it has no functions or other code',
  { tags: ['postgis'] },
  async () => {
    const [addon, copy] = [await newAddon(), await newAddon()];
    await addon.sql(
      "CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE places (name citext)",
    );
    for (const object of [
      "FUNCTION mine() RETURNS int LANGUAGE sql AS 'SELECT 1'",
      'OPERATOR ### (leftarg = int, rightarg = int, function = int4pl)',
      'DOMAIN sizes AS int[]',
      'TYPE span AS RANGE (subtype = int)',
      'CAST (text AS mood) WITH INOUT',
      'TEMP VIEW geometry_columns AS SELECT',
    ])
      await expect(addon.sql(`CREATE ${object}; CREATE EXTENSION postgis`)).rejects.toThrow('beside your');
    await expect(addon.sql("CREATE EXTENSION postgis VERSION 'unpackaged'")).rejects.toThrow(
      'Only an administrator',
    );
    await addon.sql('CREATE EXTENSION postgis; INSERT INTO spatial_ref_sys (srid) VALUES (990001)');
    for (const resets of [null, null, false]) await copy.restore(await addon.dump(), resets);
    expect(await copy.sql('SELECT FROM spatial_ref_sys WHERE srid = 990001')).toHaveLength(1);
  },
);

test(
  "creates PostGIS only if the restore drops the app's functions first",
  { tags: ['postgis'] },
  async () => {
    const [source, target] = [await newAddon(), await newAddon()];
    await source.asAdmin('CREATE EXTENSION postgis');
    await target.sql("CREATE FUNCTION mine() RETURNS int LANGUAGE sql AS 'SELECT 1'");
    const dump = await source.dump();
    await expect(target.restore(dump)).rejects.toThrow('beside your');
    await target.refill(dump);
    expect(await target.sql('SELECT postgis_version()')).toHaveLength(1);
  },
);
