// @module-tag postgresql
// @module-tag redis
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { useCluster } from './cluster.ts';
import type { Peer } from './peer.ts';

vi.setConfig({ testTimeout: 480_000 });

const [former, cluster] = [useCluster(1), useCluster(2)];
const [old, ash, birch] = [former.peer('ash'), cluster.peer('ash'), cluster.peer('birch')];
const APP = ['-a', 'shop'];

async function backUp(peer: Peer, server: string): Promise<string> {
  const file = join(peer === old ? former.dir : cluster.dir, `${server}.tar.zst`);
  await peer.kith(['volumes:backup', 'data', '-o', file, '-a', server]);
  return file;
}

async function restore(file: string, server: string): Promise<string> {
  const { stdout, stderr } = await birch.tryKith([
    'volumes:restore',
    'data',
    file,
    '-c',
    'data',
    '-a',
    server,
  ]);
  return stdout + stderr;
}

test("a rebuilt app gets the Redis keys of another cluster's backup, and keeps its URL", async () => {
  await Promise.all(
    [old, ash].map(async (peer) => {
      await peer.kith(['apps:create', 'shop', '--no-remote']);
      await peer.kith(['addons:create', 'kith-redis', ...APP, '--wait']);
    }),
  );
  await old.kith(['redis:cli', ...APP, 'REDIS', 'SET', 'cat', 'Tom']);
  const url = await ash.kith(['config:get', 'REDIS_URL', ...APP]);
  expect(await restore(await backUp(old, 'kith-redis'), 'kith-redis')).not.toMatch(/lock|log in/);
  expect(await ash.kith(['redis:cli', ...APP, 'REDIS', 'GET', 'cat'])).toContain('Tom');
  expect(await ash.kith(['config:get', 'REDIS_URL', ...APP])).toBe(url);
  await ash.kith(['redis:credentials:rotate', ...APP]);
  expect(await ash.kith(['config:get', 'REDIS_URL', ...APP])).not.toBe(url);
  expect(await ash.kith(['redis:cli', ...APP, 'REDIS', 'GET', 'cat'])).toContain('Tom');
});

test("a server's backup from before a rotation lets the app in, and names a database that it lacks", async () => {
  await ash.kith(['addons:create', 'kith-postgresql', ...APP, '--wait']);
  await ash.kith(['pg:psql', ...APP, '-c', "CREATE TABLE cats AS SELECT 'Tom' AS name"]);
  const file = await backUp(ash, 'kith-postgresql');
  await ash.kith(['pg:credentials:rotate', ...APP]);
  await ash.kith(['addons:create', 'kith-postgresql', '--as', 'LATER', '--name', 'later', ...APP, '--wait']);
  expect(await restore(file, 'kith-postgresql')).toContain('The backup lacks "later"');
  expect(await ash.kith(['pg:psql', 'DATABASE', ...APP, '-c', 'TABLE cats'])).toContain('Tom');
});
