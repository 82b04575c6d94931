// @module-tag postgresql
// @module-tag python
// @module-tag redis
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '@redis/client';
import { Client } from 'pg';
import { expect, test, vi } from 'vitest';
import { followerLogin } from '../../agent/data/databases/redis/replica/users.ts';
import { PASSWORD_VAR, SERVER_TYPE, serverUrl } from '../../src/lib/databases/servers.ts';
import { liveAddons } from '../../src/ledger/addons/attachments.ts';
import { ownServers } from '../../src/ledger/thefts/password-duties.ts';
import { SECRET_KEY } from '../../src/ledger/volumes/roles-types.ts';
import { followerName } from '../../src/data/roles/changes.ts';
import { query } from '../data/addons/postgres-process.ts';
import { send } from '../data/addons/redis-process.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy } from './apps.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { readDisk, type FoundDisk } from './found-disk.ts';
import { visits, writeVisitsApp } from './visits-app.ts';

vi.setConfig({ testTimeout: 480_000 });

const [POSTGRESQL, REDIS, APP] = ['kith-postgresql', 'kith-redis', 'shop'];
const POLL = { timeout: 2 * WAIT_MS, interval: 250 };
const PATIENTLY = { withinMs: WAIT_MS, everyMs: 250 };
const REFUSED = /password authentication failed|WRONGPASS/;

const cluster = useCluster(3);
const [ash, cedar] = [cluster.peer('ash'), cluster.peer('cedar')];
/** The whole data directory of the stolen host. */
const copy = join(cluster.dir, 'stolen');
const backupOf = (server: string) => join(cluster.dir, `${server}.tar.zst`);
let disk: FoundDisk;
let internalHost = '';
let firstVisitAt = '';
/** The app's answers during the removal. */
const answers: { readonly status: number; readonly body: string }[] = [];
const sessions = new Set<string>();

const here = (url = '') => url.replace('kith.internal', internalHost);
const config = () => ash.call<Record<string, string>>(`/apps/${APP}/config-vars`);
const urlOf = async (name: string) => here((await config())[name]);
const post = (path: string, body: object, method = 'POST') =>
  ash.call(path, { method, body: JSON.stringify(body) });
const until = (path: string, wanted: object) =>
  expect.poll(() => ash.call(`/kith/providers/${path}`), POLL).toMatchObject(wanted);

/** The URLs of all add-ons, administrators and followers on the stolen disk. */
function stolenUrls(): readonly string[] {
  const { view, keys } = disk;
  const ofAddons = liveAddons(view).flatMap((addon) =>
    [...addon.config].flatMap(([key, value]) => (value ? keys.open(addon.id, key, value) : [])),
  );
  const ofServers = ownServers(view.apps).flatMap(({ app, kind: { engine }, password, volume }) => {
    const admin = serverUrl(
      engine,
      keys.open(app.id, PASSWORD_VAR, password),
      app.ports.get(SERVER_TYPE)?.number ?? 0,
    );
    const { replication, roles } = volume ?? {};
    if (!replication || !roles?.follower) return [admin];
    const secret = keys.open(app.id, SECRET_KEY, replication.secret);
    const login =
      engine === 'redis'
        ? followerLogin(followerName(roles.follower, roles.epoch), secret)
        : { user: 'kith_replication', password: secret };
    return [admin, Object.assign(new URL(admin), { username: login.user, password: login.password }).href];
  });
  return [...ofAddons, ...ofServers].map((url) => here(url));
}

async function openSession(url: string): Promise<void> {
  const client = url.startsWith('redis')
    ? createClient({ url, socket: { reconnectStrategy: false } })
    : new Client(url);
  (client as NodeJS.EventEmitter).on('error', () => sessions.delete(url));
  await client.connect();
  sessions.add(url);
}

/** Once Kith reports no more work, the first answer to each stolen login must be a refusal. */
async function expectLockedOut(): Promise<void> {
  const left = async () =>
    (await ash.call<{ secrets: { by: string }[] }>('/kith/thefts')).secrets.filter(({ by }) => by === 'kith');
  await expect.poll(left, POLL).toEqual([]);
  for (const url of stolenUrls()) {
    const logIn = async () => {
      const said = await (url.startsWith('redis') ? send(url, 'PING') : query(url, 'SELECT 1')).then(
        () => 'open',
        String,
      );
      if (said !== 'open') expect(said).toMatch(REFUSED);
      return said;
    };
    expect(await eventually(logIn, PATIENTLY), url).toMatch(REFUSED);
  }
}

test("a host's disk has working passwords for all database servers", async () => {
  const nas = join(cluster.dir, 'nas');
  mkdirSync(nas);
  await Promise.all([
    ash.kith(['providers:run', POSTGRESQL, '--peer', 'cedar']),
    ash.kith(['providers:run', REDIS, '--peer', 'ash', '--no-follower']),
    post('/apps', { name: APP }),
  ]);
  await ash.kith(['pg:history:set', `target=ash:${nas}`]);
  // The second Redis add-on gets an extra server, which has no follower.
  for (const words of [[POSTGRESQL], [REDIS], [REDIS, '--as', 'CACHE']])
    await ash.kith(['addons:create', ...words, '--wait', '-a', APP]);
  internalHost = (
    await ash.kith(['ps:exec', '-d', 'server.1', '-a', REDIS, 'printenv', 'KITH_INTERNAL_HOST'])
  ).trim();
  for (const name of ['REDIS_URL', 'CACHE_URL']) await send(await urlOf(name), 'SET', 'cat', 'Tom');
  await post(
    `/apps/${APP}/config-vars`,
    { PRISMA_URL: `${(await config())['DATABASE_URL']}?schema=shop` },
    'PATCH',
  );
  await ash.kith(['buildpacks:set', 'procfile', '-a', APP]);
  await deploy(ash, APP, writeVisitsApp(join(cluster.dir, APP)));
  await until(`${POSTGRESQL}/history`, { periods: [{}], locations: expect.arrayContaining([`ash:${nas}`]) });
  expect(await eventually(() => visits(ash, APP), PATIENTLY)).toBe(1);
  firstVisitAt = new Date().toISOString();
  await Promise.all(
    [POSTGRESQL, REDIS].map((server) =>
      ash.kith(['volumes:backup', 'data', '-o', backupOf(server), '-a', server]),
    ),
  );
  await ash.kith(['redis:follow', '--peer', 'cedar']);
  for (const server of [POSTGRESQL, REDIS]) await until(`${server}/status`, { survives: 'automatic' });
  expect(await eventually(() => visits(ash, APP), PATIENTLY)).toBe(2);

  cedar.kill();
  execFileSync('cp', ['--archive', cedar.dir, copy]);
  disk = await readDisk(copy);
  await until(`${POSTGRESQL}/status`, { accepts_writes: true, cause: 'failover' });
  // The app's dyno ran beside the primary.
  await eventually(() => visits(ash, APP), PATIENTLY);
  expect(stolenUrls()).toHaveLength(8);
  for (const url of stolenUrls()) await eventually(() => openSession(url).then(() => true), PATIENTLY);
});

test('after the theft of a primary and follower, those passwords and their sessions end', async () => {
  const removal = ash.kith(['peers:remove', 'cedar', '--stolen', '--force', '--confirm', 'cedar']);
  do answers.push(await ash.request(APP));
  while ((await Promise.race([removal, sleep(300, null)])) === null);
  await expectLockedOut();
  await expect.poll(() => [...sessions], POLL).toEqual([]);
});

test('the app answered throughout, and was never locked out', () => {
  // The restart of the server can break a connection, which this app does not try again.
  const isBroken = (body: string) => /connection/.test(body) && !/authentication|not permitted/.test(body);
  expect(answers.filter(({ status, body }) => status !== 200 && !(status === 500 && isBroken(body)))).toEqual(
    [],
  );
});

test('the app has all its data, and the servers have followers again', async () => {
  for (const server of [POSTGRESQL, REDIS]) await until(`${server}/status`, { survives: 'manual' });
  const confirmed = 2 + answers.filter(({ status }) => status === 200).length;
  expect(await eventually(() => visits(ash, APP), PATIENTLY)).toBeGreaterThan(confirmed);
  for (const name of ['REDIS_URL', 'CACHE_URL'])
    expect(await send(await urlOf(name), 'GET', 'cat')).toBe('Tom');
  expect(await urlOf('PRISMA_URL')).toBe(`${await urlOf('DATABASE_URL')}?schema=shop`);
  expect(JSON.stringify(await ash.call('/kith/thefts'))).not.toMatch(/kith-postgresql|kith-redis|_URL/);
});

test('the history goes on, and a database rolls back to a time before the theft', async () => {
  await until(`${POSTGRESQL}/history`, { problems: [] });
  await ash.kith([
    'pg:rollback',
    'DATABASE',
    '--to',
    firstVisitAt,
    '--in-place',
    '--confirm',
    APP,
    '-a',
    APP,
  ]);
  expect(await query(await urlOf('DATABASE_URL'), 'TABLE visits')).toHaveLength(1);
});

test('servers that are restored from older backups accept only the new passwords', async () => {
  await Promise.all(
    [POSTGRESQL, REDIS].map((server) =>
      ash.kith(['volumes:restore', 'data', backupOf(server), '--confirm', 'data', '-a', server]),
    ),
  );
  await expectLockedOut();
  expect(await eventually(() => visits(ash, APP), PATIENTLY)).toBe(2);
  expect(await eventually(async () => send(await urlOf('REDIS_URL'), 'GET', 'cat'), PATIENTLY)).toBe('Tom');
});
