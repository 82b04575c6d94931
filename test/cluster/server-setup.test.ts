// @module-tag redis
// @module-tag postgresql
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { eventually } from '../helpers/eventually.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import { send } from '../data/addons/redis-process.ts';
import type { RedisResource } from '../../src/api/addons/redis.ts';

const REDIS = 'kith-redis';
const cluster = useCluster(2);
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];

function ownScripts(): string {
  const folder = join(cluster.dir, 'scripts');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'Procfile'), 'server: sleep 600');
  return folder;
}

test("an admin's first add-on starts the server", async () => {
  await ash.kith(['apps:create', 'blog', '--no-remote']);
  const made = await ash.tryKith(['addons:create', 'heroku-postgresql:essential-0', '-a', 'blog']);
  expect(made).toMatchObject({ status: 0, stderr: expect.stringContaining('Starting the server') });
  expect(made.stdout).toContain('as DATABASE_URL');
});

test('an add-on fails with the reason why its server cannot be set up', async () => {
  await ash.kith(['apps:create', REDIS, '--no-remote']);
  await ash.kith(['config:set', 'A=1', '-a', REDIS]);
  expect((await ash.tryKith(['addons:create', REDIS, '-a', 'blog'])).stderr).toContain('already exists');
  await ash.kith(['apps:destroy', REDIS, '--confirm', REDIS]);
});

test('two setups at once make one server', async () => {
  await Promise.all(
    [ash, birch].map((peer) => peer.kith(['providers:run', REDIS, '--app', 'cache', '--no-follower'])),
  );
  const releases = await ash.json<readonly ReleaseResource[]>(['releases', '-a', 'cache']);
  expect(releases.filter(({ description }) => /^(Deploy|Set) /.test(description))).toHaveLength(2);
  expect(await ash.json(['volumes', '-a', 'cache'])).toHaveLength(1);
});

describe('Redis add-ons', () => {
  let internalHost = '';
  const blog = (line: string) => [...line.split(' '), '-a', 'blog'];
  const here = (url: string) => url.trim().replace('kith.internal', internalHost);
  const urlOf = async (name: string) => here(await ash.kith(blog(`config:get ${name}_URL`)));
  const shown = (name: string) => ash.json<RedisResource>(blog(`redis:maxmemory ${name}`));

  async function adminUrl(): Promise<string> {
    const password = (await ash.kith(['config:get', 'ADMIN_PASSWORD', '-a', 'cache'])).trim();
    return `redis://kith:${password}@kith.internal:${new URL(await urlOf('FIRST')).port}`;
  }

  test('each get a server with the memory of the plan and their own policy', async () => {
    internalHost = (await ash.kith(['run', '-a', 'cache', 'printenv KITH_INTERNAL_HOST'])).trim();
    await ash.kith([
      ...blog(`addons:create ${REDIS} --as FIRST --wait`),
      '--',
      '--maxmemory_policy',
      'unknown',
    ]);
    await ash.kith([
      ...blog(`addons:create ${REDIS}:medium --as LRU`),
      '--',
      '--maxmemory_policy',
      'allkeys-lru',
    ]);
    expect(await shown('FIRST')).toMatchObject({ server: 'cache', state: 'separate' });
    expect(await send(await urlOf('FIRST'), 'INFO', 'memory')).toMatch(/maxmemory_human:307.*noeviction/s);
    expect(await send(await urlOf('LRU'), 'INFO', 'memory')).toMatch(/maxmemory_human:614.*allkeys-lru/s);
  });

  test('have database 0 and a URL without a path', async () => {
    for (const name of ['FIRST', 'LRU']) {
      await send(`${await urlOf(name)}/0`, 'SET', 'name', name);
      expect(await send(await urlOf(name), 'GET', 'name')).toBe(name);
    }
  });

  test('take their server with them, and leave their keys in the trash', async () => {
    const { server } = await shown('LRU');
    await send(await urlOf('LRU'), 'SET', 'cat', 'Tom');
    expect((await ash.tryKith(['apps:destroy', server, '--confirm', server])).stderr).toContain(
      'hosts add-ons',
    );
    await ash.kith(blog('addons:destroy LRU --confirm blog'));
    await eventually(async () => !(await ash.kith(['apps'])).includes(server), { withinMs: WAIT_MS });
    expect(await ash.call('/kith/addon-trash')).toMatchObject([{ name: server, bytes: expect.any(Number) }]);
  });

  test('move off a shared server with every acknowledged write', async () => {
    // Under another address, the server counts as an admin's own, which add-ons share.
    const admin = await adminUrl();
    await ash.kith(blog('addons:destroy FIRST --confirm blog'));
    await eventually(async () => (await send(`${here(admin)}/1`, 'HLEN', 'kith:databases')) === 0, {
      withinMs: WAIT_MS,
    });
    const info = () => ash.kith(blog('addons:info OLD --json'));
    await ash.kith(['providers:set', REDIS, 'server'], { input: here(admin) });
    for (const name of ['OLD', 'OTHER']) await ash.kith(blog(`addons:create ${REDIS} --as ${name} --wait`));
    await ash.kith(['providers:set', REDIS, 'server'], { input: admin });
    for (const name of ['OLD', 'OTHER']) await ash.kith(blog(`redis:credentials:rotate ${name}`));
    expect((await ash.tryKith(blog('redis:maxmemory OLD -p allkeys-lru'))).stderr).toContain(
      'redis:separate',
    );
    expect(await info()).toContain('One database on a shared server');
    const old = await urlOf('OLD');
    let acknowledged = Number(await send(old, 'INCR', 'count'));
    const write = async () => {
      for (;;) acknowledged = Number(await sleep(20).then(() => send(old, 'INCR', 'count')));
    };
    const writing = write().catch(() => {});
    await ash.kith(blog('redis:separate OLD'));
    await writing;
    expect(Number(await send(await urlOf('OLD'), 'GET', 'count'))).toBeGreaterThanOrEqual(acknowledged);
    expect(await send(here(admin) + new URL(old).pathname, 'DBSIZE')).toBe(0);
    expect(await info()).toContain('Up to 307 MiB of data');
  });
});

test('a new server gets a follower, and then rejects scripts that take no orders', async () => {
  const server = ['-a', 'kith-postgresql'];
  await eventually(async () => (await ash.kith(['ps', ...server])).includes('server.2'), {
    withinMs: WAIT_MS,
    everyMs: 500,
  });
  const { stdout, stderr } = await ash.tryKith(['builds:create', '--source', ownScripts(), ...server]);
  expect(stdout + stderr).toContain('kith pg:follow --off');
});
