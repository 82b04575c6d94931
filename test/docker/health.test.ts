// @module-tag docker
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { LABEL } from '../../agent/dynos/runtimes/docker/labels.ts';
import { SOON } from '../cluster/cluster.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { Repo } from '../cluster/repo.ts';
import { startRegistry, webImage } from '../helpers/images.ts';

const APP = 'checked';
const SLOW = { timeout: 300_000 };
const cluster = useSharedCluster('docker');
const ash = cluster.peer('ash');
const kith = (command: string, ...args: readonly string[]): Promise<string> =>
  ash.kith([command, '-a', APP, ...args]);

const DOCKERFILE = `FROM scratch
COPY busybox /busybox
HEALTHCHECK CMD ["/busybox", "true"]
CMD ["/busybox", "sh", "-c", "exec /busybox httpd -f -p $PORT"]
`;

test('the agent, not the Engine, runs HEALTHCHECK in an image without /bin/sh', SLOW, async () => {
  const dir = join(cluster.dir, APP);
  cpSync('/bin/busybox', join(dir, 'busybox'));
  const repo = await Repo.create(dir, { Dockerfile: DOCKERFILE });
  await ash.kith(['apps:create', APP, '--no-remote']);
  expect((await repo.push(ash, APP)).stderr).toContain('up.');
  await expect.poll(() => kith('logs'), SOON).toContain('Health check passed');
  const [dyno] = await ash.dynos(APP);
  const engine = await connectEngine();
  const [container] = await engine.listContainers({ filters: { label: [`${LABEL.dyno}=${dyno?.id}`] } });
  expect(container?.Status).not.toContain('health');
});

test('a shell command in that image fails with the reason', SLOW, async () => {
  await kith('checks:set', 'web', '--command', 'true');
  await expect.poll(() => kith('ps'), SOON).toMatch(/Health check: the command exited .*\/bin\/sh/);
});

test('the deploy of a pulled image reports why its HEALTHCHECK fails', SLOW, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const { config } = webImage('');
  const Healthcheck = { Test: ['CMD-SHELL', 'echo not ready; exit 1'], Interval: 1e9, Retries: 1 };
  const image = await registry.push('sick', { ...webImage(''), config: { ...config, Healthcheck } });
  await kith('checks:reset', 'web');
  const { stdout, stderr } = await ash.tryKith(['deploy', image, '-a', APP]);
  expect(stdout + stderr).toContain(
    'never passed its health check (the command exited with status 1: not ready)',
  );
  expect(await kith('ps')).toContain('web.1: up');
});

test('a new image app reports a failing HEALTHCHECK, and keeps running', SLOW, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const busy = (command: string, ...args: string[]) => ash.kith([command, '-a', 'labelled', ...args]);
  const Healthcheck = { Test: ['CMD-SHELL', 'test ! -e /tmp/busy'], Interval: 1e9, Retries: 1 };
  const image = await registry.push('busy', {
    ...webImage(''),
    config: { ...webImage('').config, Healthcheck },
  });
  await ash.kith(['apps:create', 'labelled', '--no-remote']);
  await busy('deploy', image);
  await busy('ps:exec', '--', 'touch /tmp/busy');
  await expect.poll(() => busy('logs'), SOON).toContain('Health check did not pass');
  await busy('ps:exec', '--', 'rm /tmp/busy');
  await expect.poll(() => busy('logs'), SOON).toMatch(/did not pass.*Health check passed/s);
  expect(await busy('logs')).not.toContain('failed its health check');
  await busy('ps:scale', 'web=0');
});
