// @module-tag postgresql
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findDataFolders } from '../../../agent/data/databases/postgres/foreign/find-data-folders.ts';
import { rebuildSpec } from '../../../agent/data/databases/postgres/foreign/rebuild-spec.ts';
import { readVersions } from '../../../agent/data/databases/setup/survey-versions.ts';
import { indexOrigin } from '../../../src/data/databases/index-origin.ts';
import { ENGLISH, postgresAddon, SWEDISH } from '../addons/postgres-addon.ts';
import { owner, ServiceProcess } from './service-process.ts';
import { eventually } from '../../helpers/eventually.ts';

let service: ServiceProcess;
let addon: Awaited<ReturnType<typeof postgresAddon>>;

beforeAll(async () => {
  service = await ServiceProcess.make('postgresql');
  service.start();
  await service.opened();
  addon = await postgresAddon(
    `postgres://kith:${encodeURIComponent(service.password)}@127.0.0.1:${service.port}/postgres`,
  );
});
afterAll(() => service[Symbol.asyncDispose]());

async function restart(editRecord: (text: string) => string): Promise<void> {
  await service.stop();
  const record = join(service.volume, 'postgresql', 'kith-collations');
  writeFileSync(record, editRecord(readFileSync(record, 'utf8')));
  service.start();
  await service.opened();
}

test('sorts a new database as en_US.UTF-8 does', async () => {
  expect(await addon.order()).toBe(ENGLISH);
  expect(service.said).not.toContain('Rebuilding');
});

test('rebuilds indexes for another library, and disables one that fails', async () => {
  await addon.sql(`CREATE TABLE names (name text UNIQUE); INSERT INTO names VALUES ('Åsa'), ('Zoe');
    CREATE FUNCTION f(text) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 1'; CREATE INDEX broken ON names (f(name));
    CREATE OR REPLACE FUNCTION f(text) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'`);
  // Another language stands in for a library that sorts differently.
  const [database = {}] = await addon.sql('TABLE pg_database');
  await addon.asAdmin(`UPDATE pg_database SET ${'datlocale' in database ? 'datlocale' : 'daticulocale'} = 'sv-u-ka-shifted',
    datcollversion = '1' WHERE datname = current_database()`);
  const name = new URL(addon.url).pathname.slice(1);
  await addon.sql(`ALTER DATABASE ${name} SET enable_sort = off; ALTER DATABASE ${name} SET role = ${name}`);
  expect(await addon.order()).toBe(SWEDISH);
  const first = 'SELECT name FROM names ORDER BY name LIMIT 1';
  expect(await addon.sql(first)).toEqual([{ name: 'Åsa' }]);
  await restart((text) => `older ${text}`);
  expect(await addon.sql(first)).toEqual([{ name: 'Zoe' }]);
  expect(service.said).toContain('REINDEX INDEX public.broken');
  expect(await addon.sql("SELECT FROM pg_database WHERE datcollversion = '1'")).toEqual([]);
});

test('resumes an interrupted rebuild', async () => {
  const index = `SELECT d.oid || '/' || c.oid AS id, relfilenode FROM pg_class c, pg_database d
    WHERE relname = 'names_name_key' AND datname = current_database()`;
  const before = await addon.sql(index);
  await restart((text) => text.replace('complete', String(before[0]?.['id'])));
  expect(service.said).toContain('Rebuilding');
  expect(await addon.sql(index)).toEqual(before);
});

const TRIGRAM_FILES =
  "SELECT pg_relation_filenode('by_gin') AS gin, pg_relation_filenode('by_gist') AS gist, pg_relation_filenode('names_name_key') AS btree";

test("serves nothing until another architecture's indexes are rebuilt, even after a kill", async () => {
  // Changing the function leaves an index that misses rows, as one from another architecture does.
  await addon.sql(`CREATE EXTENSION pg_trgm; CREATE INDEX by_gin ON names USING gin (name gin_trgm_ops);
    CREATE FUNCTION g(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN 'other'; END $$;
    CREATE INDEX by_gist ON names USING gist (g(name) gist_trgm_ops);
    CREATE OR REPLACE FUNCTION g(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN
      IF current_setting('test.hangs', true) = 'on' THEN RAISE LOG 'hanging %', pg_backend_pid(); PERFORM pg_sleep(600); END IF;
      RETURN $1; END $$;
    ALTER DATABASE ${new URL(addon.url).pathname.slice(1)} SET enable_seqscan = off;
    ALTER TABLE names ADD age int`);
  const search = "SELECT name, age FROM names WHERE g(name) LIKE '%Zoe%'";
  expect(await addon.sql(search)).toEqual([]);
  const [before] = await addon.sql(TRIGRAM_FILES);
  await addon.asAdmin("SET ROLE NONE; COMMENT ON TABLESPACE pg_default IS 'riscv64'");
  await service.stop();
  const settings = join(service.volume, 'postgresql', 'postgresql.auto.conf');
  writeFileSync(settings, 'test.hangs = on');
  const child = service.start();
  await eventually(() => service.said.includes('hanging'), { withinMs: 100_000 });
  await expect(addon.sql(search)).rejects.toThrow('ECONNREFUSED');
  process.kill(Number(/hanging (\d+)/.exec(service.said)?.[1]), 'SIGKILL');
  await eventually(() => child.exitCode !== null, { withinMs: 100_000 });
  writeFileSync(settings, '');
  await restart((text) => text);
  expect(await addon.sql(search)).toHaveLength(1);
  expect(service.said.match(/Rebuilding index/g)).toHaveLength(1);
  const [after] = await addon.sql(TRIGRAM_FILES);
  expect(after?.['gin']).not.toBe(before?.['gin']);
  expect(after?.['btree']).toBe(before?.['btree']);
});

test('rebuilds trigram indexes of unknown origin once', async () => {
  await addon.asAdmin('SET ROLE NONE; COMMENT ON TABLESPACE pg_default IS NULL');
  await restart((text) => text);
  expect(service.said.match(/Rebuilding index/g)).toHaveLength(2);
  await restart((text) => text);
  expect(service.said).not.toContain('Rebuilding');
  expect(service.said.match(/ready to accept connections/g)).toHaveLength(1);
});

test('tells the versions of the data and of the installed programs', async () => {
  const { data, installed } = await readVersions('postgresql', service.volume);
  expect(installed).toContain(data);
});

test('the agent rebuilds the indexes of any running server once for each change of architecture', async () => {
  const originOn = async (arch: string) =>
    indexOrigin((await findDataFolders(service.volume))[0]?.names ?? [], arch, false);
  const arriveOn = async (arch: string) => {
    const { command, env } = rebuildSpec(join(service.volume, 'postgresql'), arch, await originOn(arch));
    const { status } = spawnSync('sh', ['-c', command], {
      cwd: service.home,
      env: { ...env, PATH: '/usr/bin:/bin' },
      ...owner,
    });
    const [files] = await addon.sql(TRIGRAM_FILES);
    return { status, files, origins: [await originOn('x64'), await originOn('arm64')] };
  };
  const define = (body: string) =>
    addon.sql(
      `CREATE OR REPLACE FUNCTION g(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN ${body}; END'`,
    );
  const [before] = await addon.sql(TRIGRAM_FILES);
  expect(await arriveOn('x64')).toEqual({ status: 0, files: before, origins: ['marked', 'foreign'] });
  await define('RETURN 1 / 0');
  const half = await arriveOn('arm64');
  expect(half).toMatchObject({ status: 1, origins: ['foreign', 'foreign'] });
  expect(half.files?.['gin']).not.toBe(before?.['gin']);
  await define('RETURN $1');
  const whole = await arriveOn('arm64');
  expect(whole).toMatchObject({
    status: 0,
    files: { gin: half.files?.['gin'], btree: before?.['btree'] },
    origins: ['foreign', 'marked'],
  });
  expect(whole.files?.['gist']).not.toBe(before?.['gist']);
});

async function restartFrom(origin: string): Promise<void> {
  await addon.asAdmin(`SET ROLE NONE; COMMENT ON TABLESPACE pg_default IS '${origin}'`);
  await restart((text) => text);
}

test('disables an index that fails only if it is known to come from another architecture', async () => {
  await addon.sql(`CREATE SCHEMA own; CREATE EXTENSION unaccent SCHEMA own; SET search_path = public, own;
    CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
    CREATE TABLE towns (name text); CREATE INDEX by_plain ON towns USING gin (plain(name) gin_trgm_ops);
    CREATE FUNCTION sound(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
    CREATE INDEX by_sound ON towns USING gin (sound(name) gin_trgm_ops);
    SET check_function_bodies = off;
    CREATE OR REPLACE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT missing($1)'`);
  const valid = "SELECT FROM pg_index WHERE indexrelid = 'by_plain'::regclass AND indisvalid";
  const [own] = await addon.sql(
    "SELECT shobj_description(oid, 'pg_tablespace') AS name FROM pg_tablespace WHERE spcname = 'pg_default'",
  );
  for (const origin of ['', `${String(own?.['name'])} partly unknown 1/1`]) {
    await restartFrom(origin);
    expect(service.said).toMatch(/Kept an index.*REINDEX INDEX public.by_plain/);
    expect(await addon.sql(valid)).toHaveLength(1);
  }
  await restartFrom('riscv64');
  expect(await addon.sql(valid)).toEqual([]);
  expect(service.said).not.toContain('by_sound');
});

test('opens without a rebuild that could fill the disk', async () => {
  const before = await addon.sql(TRIGRAM_FILES);
  mkdirSync(join(service.home, 'bin'));
  writeFileSync(join(service.home, 'bin', 'df'), '#!/bin/sh\necho 20 20\n', { mode: 0o755 });
  await restartFrom('');
  expect(service.said).toMatch(/free disk space\n.*Kept an index/);
  expect(await addon.sql(TRIGRAM_FILES)).toEqual(before);
});
