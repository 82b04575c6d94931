// @module-tag postgresql
// @module-tag python
// @module-tag redis
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { OtherCopiesResource } from '../../src/api/data/other-copy-types.ts';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import { PostgresProcess, query } from '../data/addons/postgres-process.ts';
import { RedisProcess, send } from '../data/addons/redis-process.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet, keepAsking } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { visits, writeVisitsApp } from './visits-app.ts';
import { Repo } from './repo.ts';

const APP = 'shop';
const cluster = useCluster(3);
let postgres: PostgresProcess;
let redis: RedisProcess;
let source: string;

beforeAll(async () => {
  [postgres, redis] = await Promise.all([PostgresProcess.start(), RedisProcess.start()]);
  await query(postgres.url, `CREATE ROLE maker LOGIN CREATEROLE CREATEDB PASSWORD 'm@ke'`);
  source = writeVisitsApp(join(cluster.dir, 'shop'));
}, 300_000);
afterAll(async () => {
  await postgres?.[Symbol.asyncDispose]();
  await redis?.[Symbol.asyncDispose]();
});

async function databaseUrl(): Promise<string> {
  return (await cluster.peer('cedar').kith(['config:get', 'DATABASE_URL', '-a', APP])).trim();
}

test("rejects a member's add-on when no server is configured, and explains what an admin must do", async () => {
  const ash = cluster.peer('ash');
  await ash.kith(['apps:create', APP, '--no-remote']);
  const { token } = await ash.json<TokenResource>(['tokens:create', 'eve@example.com', '--role', 'member']);
  const headers = { authorization: `Bearer ${token ?? ''}`, 'content-type': 'application/json' };
  const post = (path: string, body: object) =>
    fetch(`${ash.api}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  await post('/apps', { name: 'eves' });
  const refused = await post('/apps/eves/addons', { plan: 'kith-postgresql' });
  expect(refused.status).toBe(422);
  expect(await refused.text()).toContain('kith-postgresql has no server configured');
});

test('dynos on all peers can use a database created through one peer', async () => {
  const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
  const server = postgres.urlOf('maker', 'm@ke');
  await birch.json(['providers:set', 'kith-postgresql', 'server'], { input: `${server}\n` });
  await eventually(() => ash.kith(['addons:create', 'kith-postgresql:mini', '-a', APP]), {
    withinMs: WAIT_MS,
  });
  await birch.kith(['buildpacks:set', 'procfile', '-a', APP]);
  await deploy(birch, APP, source);
  await birch.kith(['ps:scale', 'web=2', '-a', APP]);
  await formationMet(birch, APP, 2);
  // Requests that never reach a dyno do not count as visits.
  const [cedar, ...others] = [cluster.peer('cedar'), birch, ash];
  expect(await eventually(() => visits(cedar, APP), { withinMs: WAIT_MS })).toBe(1);
  for (const peer of others) await formationMet(peer, APP, 2);
  expect(await visits(birch, APP)).toBe(2);
  expect(await query(await databaseUrl(), 'SELECT count(*)::int AS n FROM visits')).toEqual([{ n: 2 }]);
});

test('a first push runs no postdeploy script against a database with rows', async () => {
  const birch = cluster.peer('birch');
  const [addon] = await birch.call<AddonResource[]>(`/apps/${APP}/addons`);
  await birch.kith(['apps:create', 'demo', '--no-remote']);
  await birch.kith(['addons:attach', addon!.name, '-a', 'demo']);
  const repo = await Repo.create(join(cluster.dir, 'demo'), {
    Procfile: 'worker: sleep 600\n',
    'app.json': JSON.stringify({ scripts: { postdeploy: 'psql $DATABASE_URL -c "TRUNCATE visits"' } }),
  });
  const { status, stderr } = await repo.push(birch, 'demo');
  expect({ status, stderr }).toEqual({ status: 0, stderr: expect.stringContaining('may erase data') });
  expect(stderr).not.toContain('Running postdeploy');
  expect(await query(await databaseUrl(), 'SELECT count(*)::int AS n FROM visits')).toEqual([{ n: 2 }]);
  await birch.kith(['apps:destroy', 'demo', '--confirm', 'demo']);
});

test('restores a dump through another peer; a corrupt dump changes nothing', async () => {
  const [birch, cedar] = [cluster.peer('birch'), cluster.peer('cedar')];
  const file = join(cluster.dir, 'shop.dump');
  await query(await databaseUrl(), 'CREATE EXTENSION pgcrypto');
  await cedar.json(['pg:backups:download', '-a', APP, '-o', file]);
  const visitsThen = await visits(cluster.peer('ash'), APP);
  const broken = join(cluster.dir, 'broken.dump');
  const bytes = readFileSync(file);
  writeFileSync(broken, bytes.subarray(0, bytes.length - 40));
  const nonsense = join(cluster.dir, 'nonsense.dump');
  writeFileSync(nonsense, 'nonsense');
  for (const path of [broken, nonsense]) {
    const refused = await birch.tryKith(['pg:backups:restore', path, '-a', APP, '--confirm', APP]);
    expect(refused.status).not.toBe(0);
    expect(refused.stderr).toContain(path === broken ? 'pg_restore failed' : 'pg_dump -Fc');
  }
  expect(await visits(cluster.peer('ash'), APP)).toBe(visitsThen + 1);
  await birch.json(['pg:backups:restore', file, '-a', APP, '--confirm', APP]);
  expect(await visits(cluster.peer('ash'), APP)).toBe(visitsThen);
});

test('a restore drops newer tables, and the trash undoes it', async () => {
  const [birch, url, file] = [cluster.peer('birch'), await databaseUrl(), join(cluster.dir, 'parts.dump')];
  const trash = async () =>
    (await birch.call<OtherCopiesResource>('/kith/copies/others')).copies.filter(({ replaced }) => replaced);
  await birch.json(['pg:backups:download', '-a', APP, '-o', file]);
  await query(url, 'CREATE TABLE days AS SELECT 1 AS n');
  const restore = ['pg:backups:restore', file, '-a', APP, '--confirm', APP];
  const { stderr } = await birch.tryKith(restore);
  await expect(query(url, 'TABLE days')).rejects.toThrow('does not exist');
  const [{ id } = { id: '' }, ...older] = await trash();
  expect(stderr).toMatch(new RegExp(`Dropped.*"public.days".*kith backups:restore ${id}`, 's'));
  await cluster.peer('cedar').kith(['backups:restore', id, '--no-trash', '--confirm', APP]);
  expect(await query(url, 'TABLE days')).toEqual([{ n: 1 }]);
  await birch.kith(['backups:destroy', id, '--confirm', id]);
  expect(await trash()).toEqual(older);

  writeFileSync(file, execFileSync('pg_dump', ['--format=custom', '--table=days', url]));
  expect((await birch.tryKith(restore)).stderr).toMatch(/"public.visits".*--keep-others/s);
  await query(url, 'CREATE TABLE weeks (day days)');
  expect((await birch.tryKith([...restore, '--keep-others'])).stderr).toContain('column day of table weeks');
  expect(await trash()).toEqual(older);
  await query(url, 'DROP TABLE weeks');
  // The app may not read this table, so its dump fails.
  await query(url, 'DELETE FROM days; REVOKE SELECT ON visits FROM CURRENT_USER');
  expect((await birch.tryKith([...restore, '--keep-others'])).stderr).toContain('--no-trash');
  await birch.json([...restore, '--keep-others', '--no-trash']);
  await query(url, 'GRANT SELECT ON visits TO CURRENT_USER');
  expect(await query(url, 'TABLE days')).toEqual([{ n: 1 }]);
  writeFileSync(file, '--\n-- PostgreSQL database dump\n');
  expect((await birch.tryKith([...restore, '--reset'])).stderr).toContain('pg_dump -Fc');
});

test('rotates credentials without a failed request, then revokes the old ones', async () => {
  const before = await databaseUrl();
  const asking = keepAsking(cluster.peer('ash'), APP);
  await cluster.peer('cedar').json(['pg:credentials:rotate', '-a', APP]);
  const after = await databaseUrl();
  expect(after).not.toBe(before);
  await eventually(
    async () => {
      const said = await query(before, 'SELECT 1').then(() => '', String);
      return /authentication failed|not permitted/.test(said);
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
  expect(await asking.stop()).toEqual([]);
  await query(after, 'SELECT 1');
  const info = await cluster.peer('birch').kith(['pg:info', '-a', APP]);
  expect(info).toContain(new URL(after).username);
  expect(info).toMatch(/Connections: +\d+ of 20\n.*pg_read_all_stats/s);
  expect(info).not.toContain(new URL(after).password);
  const psql = await cluster.peer('birch').tryKith(['pg:psql', '-a', APP, '-c', 'SELECT 40 + 2 AS answer']);
  expect(psql.stdout).toContain('42');
});

test('creates a Redis database, rotates its credentials and destroys it', async () => {
  const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
  await ash.kith(['providers:set', 'kith-redis', 'server'], { input: redis.url });
  await eventually(() => birch.kith(['addons:create', 'kith-redis', '-a', APP]), { withinMs: WAIT_MS });
  const url = (await cedar.kith(['config:get', 'REDIS_URL', '-a', APP])).trim();
  await send(url, 'SET', 'cat', 'Tom');
  for (const name of ['pg:info', 'redis:info']) await cedar.json([name, '-a', APP]);
  await cedar.json(['redis:credentials:rotate', '-a', APP]);
  expect(await birch.kith(['redis:cli', '-a', APP, 'REDIS', 'GET', 'cat'])).toContain('Tom');
  await eventually(async () => /WRONGPASS/.test(await send(url, 'PING').then(() => '', String)), {
    withinMs: WAIT_MS,
    everyMs: 200,
  });
  await ash.kith(['addons:destroy', '--wait', 'REDIS', '-a', APP, '--confirm', APP]);
  expect(await send(`${redis.url}${new URL(url).pathname}`, 'DBSIZE')).toBe(0);
});

test('destroying an add-on drops its database', async () => {
  const url = new URL(await databaseUrl());
  const addons = await cluster.peer('ash').call<readonly AddonResource[]>(`/apps/${APP}/addons`);
  expect(addons.map(({ addon_service }) => addon_service.name)).toEqual(['kith-postgresql']);
  await cluster.peer('cedar').kith(['addons:destroy', '--wait', 'DATABASE', '-a', APP, '--confirm', APP]);
  const left = (): Promise<readonly unknown[]> =>
    query(postgres.url, `SELECT 1 FROM pg_database WHERE datname = $1`, [url.pathname.slice(1)]);
  expect(await left()).toEqual([]);
  await eventually(
    async () => (await query(postgres.url, `SELECT 1 FROM pg_roles WHERE rolname LIKE 'kith%'`)).length === 0,
    { withinMs: WAIT_MS },
  );
});
