// @module-tag docker
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { answers } from '../cluster/apps.ts';
import { QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { PeerCli } from '../deploys/import/peer-cli.ts';
import { startRegistry, webImage } from '../helpers/images.ts';

const LONG = { timeout: 300_000 };
const cluster = useCluster(1, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
const cli = new PeerCli(ash);

afterAll(async () => {
  cluster.killAll();
  await removeFromEngine(ash.dir);
}, LONG.timeout);

test('rebuilds an app that runs an image, with its privileges once they are allowed', LONG, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const image = await registry.push('site', webImage('one'));
  await cli.run('apps:create site --no-remote');
  const lines = [
    'volumes:create data',
    'volumes:mount data web:/data',
    `deploy ${image} --auto-update --cap-add IPC_LOCK`,
    'volumes:share data run:/data --read-only',
    'ps:set web hostname=shop init=false',
    'ps:pin web ash',
    'ps:singleton web',
    'names:set www --group sites --port 81',
  ];
  for (const line of lines) await cli.run(`${line} -a site`);
  const dir = join(cluster.dir, 'site');
  mkdirSync(dir);
  await cli.run(`apps:describe -a site -o ${dir}/app.json`);
  const original = await cli.run('apps:describe -a site');
  expect(await ash.json(['apps:setup', dir, '-a', 'site', '--dry-run'])).toMatchObject({
    changes: [],
    kept: [],
  });
  await cli.run('names:leave -a site');

  expect((await cli.try(`apps:setup ${dir} -a twin`)).stderr).toContain('cap_add=IPC_LOCK for web');
  await cli.run(`apps:setup ${dir} -a twin --allow privileges,apps`);
  await answers(ash, 'twin', /^one$/);
  expect(await cli.run('apps:describe -a twin')).toBe(original);

  await cli.run('names:leave -a twin');
  await cli.run('apps:create third --no-remote');
  await cli.run(`apps:setup ${dir} -a third --allow all --confirm third`);
  await answers(ash, 'third', /^one$/);
  expect(await cli.run('apps:describe -a third')).toBe(original);
  expect(await cli.run(`apps:setup ${dir} -a third --confirm third`)).toContain('Nothing to change');
});
