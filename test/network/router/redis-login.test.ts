// @module-tag redis
import { randomUUID } from 'node:crypto';
import { createClient } from '@redis/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addressHere } from '../../../agent/data/databases/address-here.ts';
import { Redis } from '../../../agent/data/databases/redis/redis.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { AddonConfig } from '../../../src/interfaces/addon-provider.ts';
import { RedisProcess, send } from '../../data/addons/redis-process.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { listenAt, NUMBER, ownHost, portTable, routePort } from './helpers/ports.ts';
import { startRouter, target } from './helpers/test-router.ts';

const { signal } = new AbortController();
const parts = new AsyncDisposableStack();
const host = ownHost();
let server: RedisProcess;

beforeAll(async () => {
  server = parts.use(await RedisProcess.start());
  const route = routePort([target({ port: server.port })], { completesLogins: true });
  const router = parts.use(await startRouter());
  router.handle.setCerts({
    certs: {},
    ofDomains: {},
    ofApps: {},
    fallback: await certificateFor('localhost'),
  });
  await listenAt(router, portTable(host, route));
});
afterAll(() => parts.disposeAsync());

const providerAt = (name: string): Redis =>
  new Redis(
    () => ({ server: server.url.replace(/@.*/, `@${name}:${NUMBER}`) }),
    (_addon, generation) => generation,
    addressHere(host),
  );
const provider = providerAt('kith.internal');

function urlsOf({ REDIS_URL = '' }: AddonConfig) {
  const { username, password, pathname } = new URL(REDIS_URL);
  const named = `redis://${username}:${password}@${host}:${NUMBER}`;
  return { full: named + pathname, named, bare: `redis://:${password}@${host}:${NUMBER}` };
}

test("a password alone leads to its add-on's database and to no other", async () => {
  const add = async () =>
    urlsOf((await provider.provision({ uuid: randomUUID() as AddonId }, signal)).config);
  const [mine, theirs] = [await add(), await add()];
  await send(mine.bare, 'SET', 'cat', 'Émile');
  for (const url of Object.values(mine)) expect(await send(url, 'GET', 'cat')).toBe('Émile');
  for (const url of Object.values(theirs)) expect(await send(url, 'GET', 'cat')).toBeNull();
  await expect(send(theirs.bare.replace('-3-', '-2-'), 'GET', 'cat')).rejects.toThrow(/WRONGPASS/);
});

test('a client with TLS logs in by password, and shares its data with plain clients', async () => {
  const { bare, full } = urlsOf((await provider.provision({ uuid: randomUUID() as AddonId }, signal)).config);
  const socket = {
    tls: true,
    rejectUnauthorized: false,
    reconnectStrategy: false,
    connectTimeout: 30_000,
  } as const;
  const client = await createClient({ url: bare.replace('redis', 'rediss'), socket }).connect();
  parts.defer(() => client.destroy());
  const value = 'Émile'.repeat(400_000);
  await client.set('cat', value);
  expect(await client.get('cat')).toBe(value);
  expect(await send(full, 'STRLEN', 'cat')).toBe(Buffer.byteLength(value));
});

test('rotation lets an older add-on log in by password, and keeps its clients in database 0', async () => {
  const uuid = randomUUID() as AddonId;
  let config: AddonConfig = (await providerAt(host).provision({ uuid }, signal)).config;
  await send(urlsOf(config).named, 'SET', 'place', 'shared');
  await send(urlsOf(config).full, 'SET', 'place', 'own');
  for (const generation of ['second', 'third']) {
    config = await provider.rotate({ uuid, config, generation }, signal);
    expect(await send(urlsOf(config).named, 'GET', 'place')).toBe('shared');
    expect(await send(urlsOf(config).bare, 'GET', 'place')).toBe('own');
  }
});
