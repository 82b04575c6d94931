// @module-tag docker
import { globSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LABEL } from '../../agent/dynos/runtimes/docker/labels.ts';
import { agentLauncher } from '../../scripts/lib/agent-process.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must } from '../../scripts/lib/kith.ts';
import { askApi } from '../../scripts/lib/peer-api.ts';
import { writeSmallStack } from '../../scripts/lib/small-stack.ts';
import type { InvitedSiteResource } from '../../src/api/sites/site.ts';
import { answers, deploy, writeApp } from '../cluster/apps.ts';
import { QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { Repo } from '../cluster/repo.ts';
import { OWN_ARCHITECTURE, startRegistry, webImage } from '../helpers/images.ts';
import { linkSite } from '../helpers/sites.ts';
import { OwnEngine } from './own-engine.ts';

const LONG = { timeout: 600_000 };
const cluster = useCluster(1, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const toLeeds = (app: string): string[] => ['sites:deploy', '-a', app, '--first', 'leeds', '--wait', '0'];
const hasHistory = ({ dir }: { dir: string }): boolean =>
  globSync(join(dir, 'blobs', '?'.repeat(64))).some((path) => readFileSync(path).includes('git bundle'));

test('a site gets an image for its architecture, and a pushed app without its history', LONG, async () => {
  const [office, pi] = [cluster.peer('ash'), cluster.stranger('pi', QUICK_RELEASES)];
  await using parts = new AsyncDisposableStack();
  for (const peer of [office, pi])
    parts.defer(async () => {
      peer.kill();
      await removeFromEngine(peer.dir);
    });
  const registry = parts.use(await startRegistry());
  const NODE_OPTIONS = `--require ${join(import.meta.dirname, '../helpers/other-arch.cjs')}`;
  await pi.start({ env: { KITH_RUNTIME: 'docker', NODE_OPTIONS } });
  await linkSite(office, pi, 'leeds');
  await registry.allow(office);
  const architecture = OWN_ARCHITECTURE === 'amd64' ? 'arm64' : 'amd64';
  const image = await registry.push('till', [webImage('office'), { ...webImage('shop'), architecture }]);
  await office.kith(['apps:create', 'till', '--no-remote']);
  await office.kith(['deploy', image, '-a', 'till']);
  await office.kith(toLeeds('till'));
  expect(await answers(pi, 'till', /./)).toBe('shop');

  await office.kith(['apps:create', 'menu', '--no-remote', '--buildpack', 'procfile']);
  const repo = await Repo.create(writeApp(join(cluster.dir, 'menu')), {});
  must(await repo.push(office, 'menu'));
  await office.kith(toLeeds('menu'));
  await answers(pi, 'menu', /^one/);
  expect([hasHistory(office), hasHistory(pi)]).toEqual([true, false]);
});

test("a site whose Docker has no stack gets the office's, and runs an app on it", LONG, async () => {
  await using parts = new AsyncDisposableStack();
  const engine = parts.use(await OwnEngine.start(join(cluster.dir, 'engine'), { type: 'tmpfs', mib: 4_000 }));
  const [program, stack] = [join(cluster.dir, 'kith'), join(cluster.dir, 'stack.tar.zst')];
  const launcher = `#!/bin/sh\nexec nsenter ${engine.namespace().join(' ')} '${agentLauncher()}' "$@"\n`;
  await writeFile(program, launcher, { mode: 0o755 });
  const [office, box] = [cluster.stranger('office'), cluster.stranger('box')];
  for (const peer of [office, box]) parts.defer(() => peer.kill());
  const env = { DOCKER_HOST: engine.host };
  await Promise.all([
    office.start({ program, env: { ...env, KITH_RUNTIME: 'process' } }),
    writeSmallStack(stack),
  ]);
  await office.kith(['stack:import', stack]);
  const { invite } = await office.json<InvitedSiteResource>(['sites:add', 'leeds']);
  await box.start({ program, args: ['--join', invite.token], env: { ...env, KITH_RUNTIME: 'auto' } });
  expect(box.agent.ready.runtime).toBe('process');
  // As the installer does. This build cannot succeed, because the box has no internet.
  await askApi(box, 'POST', '/kith/stacks/order', { base: '127.0.0.1:1/debian' });

  const repo = await Repo.create(join(cluster.dir, 'till'), {
    Procfile: 'worker: echo open for business; sleep 1d',
  });
  await deploy(office, 'till', repo.dir);
  await office.kith(['ps:scale', 'worker=1', '-a', 'till']);
  await office.kith(toLeeds('till'));
  const dynoOutput = async (): Promise<string> =>
    engine.docker('logs', (await engine.docker('ps', '-q', `--filter=label=${LABEL.role}=dyno`)).trim());
  await expect.poll(dynoOutput, { timeout: 480_000, interval: 1_000 }).toContain('open for business');
  expect(await box.kith(['stack'])).not.toMatch(/the stack debian-13/);
});
