// @module-tag docker
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { deploy, formationMet, spreadOut } from '../cluster/apps.ts';
import { useCluster, WAIT_MS } from '../cluster/cluster.ts';
import { expectSqlFilesToRun } from '../cluster/sql-files.ts';
import { visits, writeVisitsApp } from '../cluster/visits-app.ts';
import { eventually } from '../helpers/eventually.ts';

const TEST_MS = 480_000;
/** Allows for building images and for a restarted server's recovery. */
const BACK_MS = 120_000;
const APP = 'shop';
const SERVERS = ['kith-postgresql', 'kith-redis'] as const;

const cluster = useCluster(2, { KITH_RUNTIME: 'docker' });
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];

// Must run before the cluster's directory is removed, because its path identifies the objects in the Engine.
afterAll(async () => {
  cluster.killAll();
  for (const { dir } of cluster.peers) await removeFromEngine(dir);
}, TEST_MS);

function redis(peer: typeof ash, ...words: readonly string[]): Promise<string> {
  return peer.kith(['redis:cli', '-a', APP, 'REDIS', ...words]);
}

test(
  'containers on both peers use database servers in containers on one of them',
  { timeout: TEST_MS },
  async () => {
    await ash.kith(['apps:create', APP, '--no-remote']);
    await ash.kith(['buildpacks:set', 'procfile', '-a', APP]);
    for (const server of SERVERS) {
      await ash.kith(['providers:run', server, '--peer', 'birch', '--no-follower']);
      await birch.kith(['addons:create', server, '--wait', '-a', APP]);
    }
    await expectSqlFilesToRun(ash, APP, join(cluster.dir, 'sql'));
    expect(await redis(ash, '--tls', '--insecure', 'PING')).toContain('PONG');
    await deploy(ash, APP, writeVisitsApp(join(cluster.dir, APP)));
    await ash.kith(['ps:scale', 'web=2', '-a', APP]);
    await formationMet(ash, APP, 2, () => true, BACK_MS);
    const dynos = await spreadOut(ash, APP, { web: 2 }, 2);
    expect(new Set(dynos.map(({ peer }) => peer.name)).size).toBe(2);
    for (let count = 1; count <= 4; count += 1) expect(await visits(ash, APP)).toBe(count);
    await redis(ash, 'SET', 'cat', 'Tom');
    expect(await redis(birch, 'GET', 'cat')).toContain('Tom');
    expect(await ash.kith(['pg:psql', '-a', APP, '-c', 'SELECT count(*) FROM visits'])).toContain('4');
  },
);

test('shells work for an image without the clients', { timeout: TEST_MS }, async () => {
  const [app, dir] = ['boxed', join(cluster.dir, 'boxed')];
  await ash.kith(['apps:create', app, '--no-remote', '--stack', 'container']);
  await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', app]);
  mkdirSync(dir);
  writeFileSync(join(dir, 'own.sql'), 'SELECT 6 * 7');
  writeFileSync(join(dir, 'Procfile'), 'worker: sleep 600');
  writeFileSync(join(dir, 'Dockerfile'), 'FROM scratch\nCOPY own.sql /\nENTRYPOINT ["/missing"]\n');
  await deploy(ash, app, dir);
  expect(await ash.kith(['pg:psql', '-a', app, '-c', '\\conninfo'])).toContain('You are connected');
  expect(await ash.kith(['pg:psql', '-a', app, '-f', join(dir, 'own.sql')])).toContain('42');
});

test('committed data survives a host power failure', { timeout: TEST_MS }, async () => {
  await birch.killWithContainers();
  await birch.start();
  for (const server of SERVERS) {
    const [dyno] = await formationMet(ash, server, 1, () => true, BACK_MS);
    expect(dyno?.peer.name).toBe('birch');
  }
  expect(await eventually(() => visits(ash, APP), { withinMs: WAIT_MS })).toBeGreaterThan(4);
  await eventually(async () => (await redis(ash, 'GET', 'cat')).includes('Tom'), { withinMs: WAIT_MS });
});
