// @module-tag postgresql
// @module-tag redis
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { VolumeBackupResource } from '../../src/api/data/volume-backup.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { eventually } from '../helpers/eventually.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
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

test("a dead host's Redis comes back from a backup that is older than the app's password", async () => {
  const [volume] = await ash.call<VolumeResource[]>('/kith/apps/kith-redis/volumes');
  const [dead, heir] = volume?.peer.name === 'ash' ? [ash, birch] : [birch, ash];
  await heir.kith(['volumes:backup', 'data', '--peer', heir.name, '-a', 'kith-redis']);
  const [backup] = await heir.call<VolumeBackupResource[]>('/kith/apps/kith-redis/volume-backups');
  await heir.kith(['redis:credentials:rotate', ...APP]);
  dead.kill();
  const recover = ['volumes:recover', 'data', '--from', backup?.id ?? '', '-a', 'kith-redis'];
  await eventually(() => heir.json(recover), { withinMs: 2 * WAIT_MS, everyMs: 1_000 });
  expect(await heir.kith(['redis:cli', ...APP, 'REDIS', 'GET', 'cat'])).toContain('Tom');
});
