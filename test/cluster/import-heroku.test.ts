// @module-tag postgresql
// @module-tag python
// @module-tag redis
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { ImportReport } from '../../cli/lib/deploys/import/import-apps.ts';
import { PostgresProcess, query } from '../data/addons/postgres-process.ts';
import { RedisProcess, send } from '../data/addons/redis-process.ts';
import { FakeHeroku } from '../deploys/import/fake-heroku.ts';
import { herokuDatabase, herokuRedis } from '../deploys/import/heroku-data.ts';
import { PeerCli } from '../deploys/import/peer-cli.ts';
import { answers, writeApp } from './apps.ts';
import { useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const cluster = useCluster(1);
const ash = cluster.peer('ash');
const kith = new PeerCli(ash);
const heroku = new FakeHeroku();
const [shop, admin] = [heroku.add('shop'), heroku.add('admin')];
const servers = new AsyncDisposableStack();
const old = { database: '', redis: '' };
const providers = { postgresql: '', redis: '' };
const JAWSDB_URL = 'mysql://shop:secret@jaws.invalid:3306/shop';
const IMPORT = 'import shop --from heroku';
const CUTOVER = 'import admin shop --from heroku --cutover --confirm all';
const MANY = Array.from({ length: 450 }, (_, at) => String(at));

beforeAll(async () => {
  kith.env = servers.use(await heroku.start()).env;
  const postgres = servers.use(await PostgresProcess.start());
  await postgres.offerTls();
  providers.postgresql = postgres.url;
  providers.redis = servers.use(await RedisProcess.start()).url;
  const redis = servers.use(await herokuRedis());
  old.redis = redis.plain;
  old.database = await herokuDatabase(postgres, 'main');
  const database = shop.addon('heroku-postgresql:essential-0', 'DATABASE', old.database);
  shop.attach(database, 'POOL', postgres.urlOf('pooled', 'unusable', 'main'), 'connection-pooling:default');
  admin.attach(database, 'SHOP', old.database);
  shop.addon('heroku-postgresql:standard-0', 'STATS', await herokuDatabase(postgres, 'stats'));
  shop.addon('heroku-redis:mini', 'REDIS', redis.tls);
  shop.addon('jawsdb:kitefin', 'JAWSDB', JAWSDB_URL);
  shop.addon('acme-mail:free', 'MAIL', 'smtp://mail.invalid');
  await Promise.all([fillDatabases(), describeShop()]);
});
afterEach(() => void (heroku.fault = () => undefined));
afterAll(() => servers.disposeAsync());

async function fillDatabases(): Promise<void> {
  await query(
    old.database,
    `CREATE TABLE "Users" (id serial, name citext); INSERT INTO "Users" (name) VALUES ('Zoë'), ('b')`,
  );
  const lines = [
    'SET text é',
    'SET session 1 EX 9000',
    'HSET hash a 1',
    'SADD set a',
    'ZADD scores 1.5 a -inf b',
    `RPUSH queue ${MANY.join(' ')}`,
    `MSET ${MANY.join(' ')}`,
    'XADD events 1-1 a b',
    'XGROUP CREATE events readers 0',
    'XREADGROUP GROUP readers one STREAMS events >',
    'XGROUP CREATE empty readers 0 MKSTREAM',
  ];
  for (const line of lines) await send(old.redis, ...line.split(' '));
}

async function describeShop(): Promise<void> {
  const manifest = {
    formation: { worker: { quantity: 1 } },
    scripts: { postdeploy: 'echo seeding' },
    cron: [{ schedule: '@yearly', command: 'true' }],
  };
  const repo = await Repo.create(
    join(cluster.dir, 'repo'),
    { 'app.json': JSON.stringify(manifest) },
    writeApp(join(cluster.dir, 'source'), 'git'),
  );
  const commit = await repo.commit({ '.gitattributes': 'version export-ignore\n' });
  await repo.commit({ version: 'unreleased' });
  await repo.git('update-server-info');
  shop.gitDir = join(repo.dir, '.git');
  shop.release('Enable Logplex', null);
  shop.release('Deploy one', { id: 'one' });
  shop.formation = [
    { type: 'web', quantity: 1, size: 'Standard-2X' },
    { type: 'worker', quantity: 1, size: 'Basic' },
  ];
  Object.assign(shop.config, {
    GREETING: 'hello',
    GONE: '1',
    KEY: 'live-key',
    EMPTY: null,
    QUEUE: old.redis,
  });
  Object.assign(shop.resources, {
    'slugs/one': { id: 'one', blob: { url: '' }, checksum: null, commit, process_types: {} },
    'buildpack-installations': [{ ordinal: 0, buildpack: { url: 'procfile', name: null } }],
    domains: [
      { hostname: 'shop.herokuapp.com', kind: 'heroku', cname: null },
      ...['example.com', '*.example.com'].map((hostname) => ({ hostname, kind: 'custom' })),
    ],
    collaborators: [{ user: { email: 'Ada@example.com' }, role: null }],
    features: [
      { name: 'http-session-affinity', enabled: true },
      { name: 'spaces-dns', enabled: true },
    ],
  });
}

function archive(version: string, isSlug: boolean): Buffer {
  const app = writeApp(join(cluster.dir, version, 'app'), version);
  return execFileSync('tar', ['-cz', '-C', ...(isSlug ? [join(app, '..'), './app'] : [app, '.'])]);
}

async function users(): Promise<number> {
  return (await query(await kith.config('shop', 'DATABASE_URL'), 'SELECT FROM "Users"')).length;
}

test('plans without changing anything, and finds obstacles first', async () => {
  expect(await kith.run(`${IMPORT} --dry-run`)).toContain('Create kith-redis:mini');
  for (const [kind, url] of Object.entries(providers))
    await kith.run(`providers:set kith-${kind} server`, url);
  expect((await kith.try('import admin --from heroku')).stderr).toContain('belongs to "shop"');
  const plan = await kith.run(`${IMPORT} --with-data --dry-run`);
  for (const line of ['(acme-mail:free) has no equivalent', 'spaces-dns', 'web=1:Standard-2X worker=0'])
    expect(plan).toContain(line);
  expect(plan).toMatch(/uses the real one.*addons:create kith-mysql --as JAWSDB/);
  expect(plan).not.toMatch(/Create kith-mysql|live-key/);
  expect(await ash.call('/apps')).toEqual([]);
});

test('does not take over an unrelated app', async () => {
  await kith.run('apps:create other --no-remote');
  expect((await kith.try(`${IMPORT} --as other`)).stderr).toContain('an unrelated app');
});

test('continues after a failure, and runs only the web dynos of the released commit', async () => {
  await kith.run('domains:add example.com -a other');
  const failed = await ash.tryKith([...IMPORT.split(' '), '--with-data'], { env: heroku.env });
  expect(failed.stderr).toContain('counts match (rows: 2, tables: 1)');
  expect(failed.status).not.toBe(0);
  await kith.run('domains:remove example.com -a other');
  expect(await kith.run(`${IMPORT} --with-data`)).not.toMatch(/Create|Copy |postdeploy/);
  await answers(ash, 'shop', /^git web.1 hello/);
  expect(await kith.quantities('shop')).toEqual({ web: 1, worker: 0 });
  expect(await kith.run('logs -a shop')).not.toMatch(/worker\.1|seeding/);
  expect(await kith.json('schedule -a shop')).toMatchObject([{ paused: true }]);
  expect(await kith.run('import:info -a shop')).toMatch(/v3 +Deploy one +ada@example.com[^]*v1 /);
  expect(await kith.run('access -a shop')).toContain('ada@example.com');
  expect(await kith.run(IMPORT)).toContain('Nothing has changed');
  expect(heroku.writes).toEqual([]);
});

test('copies extensions, sequences and all Redis types', async () => {
  const config = await kith.json<Record<string, string>>('config -a shop');
  const { DATABASE_URL: database = '', REDIS_URL: redis = '' } = config;
  expect(config).toMatchObject({
    POOL_URL: database,
    QUEUE: redis,
    JAWSDB_URL,
    MAIL_URL: 'smtp://mail.invalid',
  });
  expect(JSON.stringify(config)).not.toContain('p0123456789');
  expect(await query(database, `SELECT nextval('"Users_id_seq"') FROM "Users" WHERE name = 'zOë'`)).toEqual([
    { nextval: '3' },
  ]);
  const reads = [
    'DBSIZE',
    'GET text',
    'HGETALL hash',
    'SMEMBERS set',
    'ZRANGE scores 0 -1 WITHSCORES',
    'LRANGE queue 0 -1',
    'XRANGE events - +',
    'XPENDING events readers',
  ];
  for (const words of reads.map((line) => line.split(' ')))
    expect(await send(redis, ...words)).toEqual(await send(old.redis, ...words));
  expect(await send(redis, 'TTL', 'session')).toBeGreaterThan(0);
});

test('keeps the data if an upload is not a dump, or has commands for psql', async () => {
  for (const { id, name } of await ash.call<{ id: string; name: string }[]>('/apps/shop/addons')) {
    const upload = ash.call(`/kith/addons/${id}/data`, {
      method: 'PUT',
      body: '--\n\\echo hello\nCOMMIT;\n',
    });
    await expect(upload).rejects.toThrow(name.includes('redis') ? 'format is invalid' : 'restricted');
  }
  expect(await users()).toBe(2);
});

test('brings changes over, keeps changes made here, and falls back to the slug', async () => {
  await kith.run('config:set KEY=test-key -a shop');
  Object.assign(shop.config, { GREETING: 'hi', GONE: null });
  const sign = heroku.signed(archive('slug', true), 2);
  const build = {
    id: 'two',
    slug: { id: 'two' },
    release: null,
    source_blob: heroku.signed(Buffer.alloc(0), 1)(),
  };
  const process_types = { web: 'python3 server.py', worker: 'sleep 1000' };
  Object.assign(shop.resources, {
    'slugs/two': () => ({ id: 'two', blob: sign(), checksum: null, commit: null, process_types }),
    builds: [build],
    'builds/two': build,
    domains: [{ hostname: 'example.com', kind: 'custom' }],
  });
  shop.release('Deploy two', build.slug);
  const [report] = await kith.json<ImportReport[]>(IMPORT);
  expect(report?.warnings.join()).toMatch(/may have expired.*built for another system/);
  await answers(ash, 'shop', /^slug web.1 hi/);
  expect(await kith.config('shop', 'KEY')).toBe('test-key');
  expect(await kith.json('config -a shop')).not.toHaveProperty('GONE');
  expect(new Set(heroku.storageLogins)).toEqual(new Set([undefined]));
});

test('a cutover needs confirmation, and every app that shares the database', async () => {
  expect((await kith.try(`${IMPORT} --cutover --confirm shop`)).stderr).toContain(
    '"admin" would keep writing',
  );
  expect((await kith.try('import --all --from heroku --cutover')).stderr).toContain('--confirm all');
  expect(heroku.writes).toEqual([]);
});

test('restarts the old app if the final copy differs', async () => {
  // Each restore of this table loses a row, as if a client had written after the dump.
  await query(
    old.database,
    `CREATE TABLE late (n int); INSERT INTO late VALUES (1);
    CREATE FUNCTION lose() RETURNS int LANGUAGE sql AS 'DELETE FROM public.late RETURNING n';
    CREATE MATERIALIZED VIEW losing AS SELECT lose(); INSERT INTO late VALUES (1)`,
  );
  expect((await kith.try(CUTOVER)).stderr).toContain('public.late: 1 at the source, 0 here');
  expect(shop).toMatchObject({ info: { maintenance: false }, formation: [{ quantity: 1 }, { quantity: 1 }] });
  await query(old.database, 'DROP MATERIALIZED VIEW losing; DROP TABLE late');
});

test('finishes an interrupted cutover with the formation from before it', async () => {
  await query(old.database, `INSERT INTO "Users" (name) VALUES ('last')`);
  shop.oneOffs = ['scheduler'];
  heroku.fault = () => (shop.formation[0]?.quantity === 0 ? 503 : undefined);
  expect((await kith.try(CUTOVER)).stderr).toContain('may still be stopped');
  heroku.fault = () => undefined;
  expect((await kith.try(IMPORT)).stderr).toContain('Add --cutover');
  const [, report] = await kith.json<ImportReport[]>(CUTOVER);
  expect(report).toMatchObject({ stage: 'done', dns: [{ name: 'example.com', type: 'A' }] });
  expect(report?.counts['shop-database']?.here).toEqual({ 'public."Users"': 3 });
  expect([shop.info['maintenance'], shop.read('dynos')]).toEqual([true, []]);
  expect(await kith.quantities('shop')).toEqual({ web: 1, worker: 1 });
  expect(await kith.json('schedule -a shop')).not.toMatchObject([{ paused: true }]);
  expect(await kith.config('admin', 'SHOP_URL')).toBe(await kith.config('shop', 'DATABASE_URL'));
});

test('never copies data again after the cutover', async () => {
  await query(await kith.config('shop', 'DATABASE_URL'), `INSERT INTO "Users" (name) VALUES ('new')`);
  for (const line of [CUTOVER, `${IMPORT} --with-data`])
    expect(await kith.run(line)).toContain('nothing is imported again');
  expect(await users()).toBe(4);
  const body = JSON.stringify({
    ...(await ash.call<object>('/kith/apps/shop/import')),
    stage: 'preview',
    progress: '',
  });
  await expect(ash.call('/kith/apps/shop/import', { method: 'PUT', body })).rejects.toThrow(
    'has been cut over',
  );
});

test("imports a team's Fir and container apps, although another app fails", async () => {
  const [fir, boxed] = [heroku.add('fir'), heroku.add('boxed')];
  const build = {
    id: 'b',
    slug: null,
    release: fir.release('Deploy abc', null),
    source_blob: heroku.signed(archive('fir', false))(),
  };
  Object.assign(fir.resources, { builds: [build], 'builds/b': build });
  Object.assign(fir.info, { generation: { name: 'fir' }, stack: { name: 'cnb' }, space: { name: 'lab' } });
  fir.formation = [{ type: 'web', quantity: 1, dyno_size: { name: 'dyno-1c-0.5gb' } }];
  boxed.info['stack'] = { name: 'container' };
  boxed.formation = [{ type: 'web', quantity: 1, size: 'Basic' }];
  heroku.resources['/teams/acme/apps'] = ['fir', 'absent', 'boxed'].map((name) => ({ name }));
  const ran = await kith.try('import --all --team acme --from heroku --stopped');
  expect(ran.stderr).toContain('Cannot import 1 of 3 apps');
  expect(ran.stdout).toContain('kith container:push');
  expect((await kith.try('import boxed --from heroku --cutover -c boxed')).stderr).toContain('no code here');
  expect(boxed.info['maintenance']).toBe(false);
  expect(await ash.dynos('fir')).toEqual([]);
  expect(await kith.json('import:finish -a fir -c fir')).toMatchObject({ stage: 'done' });
  await answers(ash, 'fir', /^fir /);
});

test('the plan names a Ruby and a C library that will not do, and refuses a missing stack', async () => {
  const rails = heroku.add('rails');
  const folder = writeApp(join(cluster.dir, 'rails'), 'rails');
  writeFileSync(join(folder, 'Gemfile'), 'ruby "2.7.8"');
  const source = heroku.signed(execFileSync('tar', ['-cz', '-C', cluster.dir, 'rails']));
  const slug = { id: 's', blob: { url: '' }, process_types: {} };
  const build = { id: 'b', slug, buildpacks: [{ url: 'heroku/ruby' }], source_blob: source() };
  rails.release('Deploy abc', slug);
  rails.info['stack'] = { name: 'heroku-24' };
  Object.assign(rails.resources, { builds: [build], 'builds/b': build, 'slugs/s': slug });
  const line = 'import rails --from heroku --dry-run';
  expect(await kith.run(line)).toMatch(/glibc 2\.39.*Ruby 2\.7\.8, but/s);
  expect(await kith.run(`${line} --code source`)).not.toContain('glibc');
  expect((await kith.try(`${line} --stack debian-13`)).stderr).toContain('no image of the stack debian-13');
  expect((await kith.try(`${line} --stack cedar`)).stderr).toContain('Unknown stack "cedar"');
});
