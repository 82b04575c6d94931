// @module-tag busybox
// @module-tag postgresql
// @module-tag redis
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PostgresProcess, query } from '../data/addons/postgres-process.ts';
import { RedisProcess, send } from '../data/addons/redis-process.ts';
import { ServiceProcess } from '../data/services/service-process.ts';
import { answer, PLAIN_APP, report, standInEnv } from '../deploys/dokku/stand-in.ts';
import { ODD_VALUES } from '../deploys/export/odd-values.ts';
import { answers, formationMet } from './apps.ts';
import { useCluster } from './cluster.ts';
import { Repo } from './repo.ts';

const TEST_MS = 300_000;
const DATABASE_URL = 'postgres://postgres:0123456789abcdef@dokku-postgres-db:5432/db';
const REDIS_URL = 'redis://:fedcba9876543210@dokku-redis-cache:6379';
const QUEUE_URL = DATABASE_URL.replace(/db$/, 'queue').replace('postgres:', 'postgresql:');
const FILL_REDIS = `redis.call('SELECT', 1); redis.call('SET', 'bytes \\255', '\\0\\r\\n"\\133\\255'); redis.call('SET', 'brief', '', 'EX', 9999)
  redis.call('XADD', 'stream', '1-1', 'a', 'b'); redis.call('ZADD', 'ranks', 1.5, 'ada')
  for n = 1, 450 do redis.call('RPUSH', 'list', n); redis.call('HSET', 'hash' .. n, 'n', n) end`;
const READ_REDIS = `return {redis.sha1hex(redis.call('GET', 'bytes \\255')), redis.call('TTL', 'brief') > 0, redis.call('DBSIZE'),
  redis.call('XRANGE', 'stream', '-', '+'), redis.call('ZSCORE', 'ranks', 'ada'), redis.call('LRANGE', 'list', 0, -1)}`;

const cluster = useCluster(1);
const ash = cluster.peer('ash');
const root = join(cluster.dir, 'dokku');
const shop = join(root, 'shop');

/** Two apps that share a database. One also has a second database, Redis, storage and a worker. */
async function setUpDokku(postgresUrl: string, redisUrl: string): Promise<void> {
  await answer(join(root, 'db'), {
    url: postgresUrl,
    'postgres:info': report({ Dsn: DATABASE_URL, Links: 'admin shop' }),
  });
  await answer(join(root, 'cache'), {
    url: redisUrl.replace('//:', '//default:'),
    'redis:info': report({ Dsn: REDIS_URL, Links: 'shop' }),
  });
  for (const app of ['admin', 'shop']) {
    await answer(join(root, app), {
      ...PLAIN_APP,
      'postgres:app-links': 'db\n',
      'config:export': JSON.stringify({ DOKKU_POSTGRES_AQUA_URL: DATABASE_URL }),
    });
    await Repo.create(join(root, app, 'repo'), {
      Procfile: 'web: busybox httpd -f -p $PORT\nworker: sleep 1000\n',
    });
  }
  await answer(shop, {
    'config:export': JSON.stringify({
      ...ODD_VALUES,
      DATABASE_URL,
      QUEUE_URL,
      REDIS_URL: `${REDIS_URL}/1`,
      DOKKU_APP_TYPE: 'herokuish',
    }),
    'ps:scale': `${PLAIN_APP['ps:scale']}worker: 2\n`,
    'ps:inspect': '[{"Config":{"Entrypoint":null}}]',
    'redis:app-links': 'cache\n',
    'cron:report': report({ 'Cron computed maintenance': 'false' }),
    'domains:report': report({ 'Domains app vhosts': 'shop.example.com shop' }),
    'storage:list': `       ${shop}/container/uploads:/app/uploads\n`,
    'storage:report': report({ 'Storage run mounts': `-v ${shop}/container/uploads:/app/uploads` }),
    'container/uploads/note': 'first',
  });
}

test('imports all apps of a Dokku host with their data, and cuts over', { timeout: TEST_MS }, async () => {
  await using postgres = await PostgresProcess.start();
  await using redis = await RedisProcess.start();
  await using oldRedis = await RedisProcess.start();
  await ash.kith(['providers:set', 'kith-postgresql', 'server'], { input: postgres.url });
  await ash.kith(['providers:set', 'kith-redis', 'server'], { input: redis.url });
  await query(postgres.url, 'CREATE EXTENSION citext; CREATE TABLE "Order|s" AS SELECT 1 AS id');
  await query(postgres.url, 'CREATE DATABASE queue');
  await query(postgres.url.replace(/postgres$/, 'queue'), 'CREATE TABLE jobs AS SELECT 7 AS id');
  await send(oldRedis.url, 'EVAL', FILL_REDIS, '0');
  await setUpDokku(postgres.url, oldRedis.url);
  const options = { env: standInEnv(root), withinMs: TEST_MS };

  await ash.kith(['import', '--from', 'dokku', 'root@old.invalid', '--all', '--with-data'], options);
  await answers(ash, 'shop', /first/, '/uploads/note');
  const {
    DATABASE_URL: database = '',
    REDIS_URL: cache = '',
    POSTGRES_DB_QUEUE_URL: queue = '',
    ...config
  } = await ash.call<Record<string, string>>('/apps/shop/config-vars');
  expect(config).toEqual({ ...ODD_VALUES, QUEUE_URL: queue.replace('postgres:', 'postgresql:') });
  expect(await query(queue, 'TABLE jobs')).toEqual([{ id: 7 }]);
  expect(await ash.call('/apps/admin/config-vars')).toEqual({ DOKKU_POSTGRES_AQUA_URL: database });
  expect(await ash.call('/apps/shop/domains')).toContainEqual(
    expect.objectContaining({ hostname: 'shop.example.com' }),
  );

  await query(postgres.url, 'INSERT INTO "Order|s" VALUES (2)');
  await answer(shop, { 'container/uploads/note': 'second', 'run.fails': 'Out of space' });
  const cutover = [
    'import',
    '--from',
    'dokku',
    'dokku@old.invalid',
    'shop',
    'admin',
    '--cutover',
    '--confirm',
    'all',
  ];
  expect((await ash.tryKith(cutover, options)).stderr).toMatch(/Out\W+of\W+space/);
  expect(existsSync(join(shop, 'stopped'))).toBe(false);
  expect(await readFile(join(shop, 'cron:report'), 'utf8')).toContain('false');

  await rm(join(shop, 'run.fails'));
  await ash.kith(cutover, options);
  expect(existsSync(join(shop, 'stopped'))).toBe(true);
  expect(await readFile(join(shop, 'cron:report'), 'utf8')).toContain('true');
  await formationMet(ash, 'shop', 3);
  await answers(ash, 'shop', /second/, '/uploads/note');
  expect(await query(database, 'SELECT id FROM "Order|s" ORDER BY id')).toEqual([{ id: 1 }, { id: 2 }]);
  expect(await send(cache, 'EVAL', READ_REDIS, '0')).toEqual(
    await send(oldRedis.url, 'EVAL', `redis.call('SELECT', 1); ${READ_REDIS}`, '0'),
  );
});

test('an app with http-auth stays locked until its owner decides', { timeout: TEST_MS }, async () => {
  const wiki = join(root, 'wiki');
  await answer(wiki, { ...PLAIN_APP, 'http-auth:report': report({ 'Http auth enabled': 'true' }) });
  await Repo.create(join(wiki, 'repo'), {
    Procfile: 'web: busybox httpd -f -p $PORT\n',
    'index.html': 'secret',
  });
  const run = ['import', '--from', 'dokku', 'root@old.invalid', 'wiki'];
  const options = { env: standInEnv(root), withinMs: TEST_MS };
  const { stdout, stderr } = await ash.tryKith(run, options);
  expect(stdout + stderr).toContain('basic-auth:USER=PASSWORD');
  expect((await ash.request('wiki')).status).toBe(401);
  await ash.kith(['apps:create', 'wiki-api', '--no-remote']);
  await ash.kith(['routing:set', 'path:/api=wiki-api', '-a', 'wiki']);
  expect((await ash.request('wiki', '/api')).status).toBe(401);
  await ash.kith(['routing:unset', 'basic-auth:locked', '-a', 'wiki']);
  await ash.kith(run, options);
  await answers(ash, 'wiki', /secret/);
});

test(
  'a linked MariaDB becomes an add-on with its data',
  { timeout: TEST_MS, tags: ['mariadb'] },
  async () => {
    await using old = await ServiceProcess.make('mysql');
    old.password = '0123456789abcdef';
    old.start();
    await old.opened();
    const dsn = `mysql://mariadb:${old.password}@dokku-mariadb-maria:3306/db`;
    await answer(join(root, 'maria'), {
      'client.cnf': `[client]\nhost=127.0.0.1\nport=${old.port}\nuser=kith\npassword=${old.password}\n`,
      'mariadb:info': report({ Dsn: dsn, Links: 'press' }),
    });
    const input = `SET NAMES utf8mb4; CREATE DATABASE db; USE db; CREATE TABLE \`odd \`\` näme\` AS SELECT 'Plums 🍑' AS title;
    CREATE TABLE n (id int); CREATE PROCEDURE tidy() DO 1;`;
    execFileSync('mariadb', [`--defaults-file=${join(root, 'maria/client.cnf')}`], { input });
    const laravel = { DB_CONNECTION: 'mariadb', DB_HOST: 'dokku-mariadb-maria', DB_PASSWORD: old.password };
    await answer(join(root, 'press'), {
      ...PLAIN_APP,
      'mariadb:app-links': 'maria\n',
      'config:export': JSON.stringify({ DATABASE_URL: dsn, ...laravel }),
    });
    await Repo.create(join(root, 'press/repo'), { Procfile: 'web: busybox httpd -f -p $PORT\n' });

    const words = ['import', '--from', 'dokku', 'root@old.invalid', 'press', '--with-data'];
    const { stdout, stderr, status } = await ash.tryKith(words, { env: standInEnv(root), withinMs: TEST_MS });
    expect(status, stderr).toBe(0);
    expect(stdout + stderr).toMatch(/events:\W+tidy.*counts match \(rows: 1, tables: 2\)/s);
    expect(stdout + stderr).not.toMatch(/only\W+on\W+Dokku|left\W+out/);
    const config = await ash.call<Record<string, string>>('/apps/press/config-vars');
    const { hostname, password } = new URL(config['DATABASE_URL'] ?? '');
    expect(config).toMatchObject({ DB_CONNECTION: 'mysql', DB_HOST: hostname, DB_PASSWORD: password });
    expect(await ash.kith(['mysql:cli', '-a', 'press'], { input: 'SELECT * FROM `odd `` näme`' })).toContain(
      'Plums 🍑',
    );
  },
);
