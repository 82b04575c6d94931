// @module-tag docker
import { copyFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import type { ImageCheckResource } from '../../src/api/deploys/image.ts';
import { answers } from '../cluster/apps.ts';
import { inviteOf, QUICK_RELEASES, SOON, useCluster } from '../cluster/cluster.ts';
import {
  OWN_ARCHITECTURE,
  startRegistry,
  webImage,
  type ImageSpec,
  type TestRegistry,
} from '../helpers/images.ts';
import { Repo } from '../cluster/repo.ts';
import { must } from '../../scripts/lib/kith.ts';

const LONG = { timeout: 300_000 };
const cluster = useCluster(1, QUICK_RELEASES);
/** Has no Docker. */
const ash = cluster.peer('ash');
const dock = cluster.stranger('dock', QUICK_RELEASES);
/** Claims the other architecture. */
const pi = cluster.stranger('pi', QUICK_RELEASES);
let registry: TestRegistry;

beforeAll(async () => {
  registry = await startRegistry();
});
afterAll(async () => {
  cluster.killAll();
  await registry[Symbol.asyncDispose]();
  await removeFromEngine(dock.dir);
  await removeFromEngine(pi.dir);
}, LONG.timeout);

const site = (...words: string[]): Promise<string> => ash.kith([...words, '-a', 'site']);
const check = (): Promise<ImageCheckResource> => ash.call('/kith/apps/site/image/latest');
const status = async (): Promise<string> => (await check()).status;
const otherPlatform = (architecture: string): ImageSpec => ({ isBare: true, architecture });

test('rejects a deploy if no host has Docker', LONG, async () => {
  await ash.kith(['apps:create', 'site', '--no-remote']);
  await expect(site('deploy', `${registry.host}/site`)).rejects.toThrow(/no host has a Docker Engine/);
});

test('a peer without Docker pulls an image, and another runs it as root on its own port', LONG, async () => {
  const { token } = await ash.json<{ token: string }>(['invite']);
  await dock.start({ args: ['--join', token], env: { KITH_RUNTIME: 'docker' } });
  await registry.allow(ash);
  const forRoot = {
    ...webImage(''),
    architecture: machine(),
    files: { 'www/index.html': { content: 'one', mode: 0o600 } },
  };
  const image = await registry.push('site', [otherPlatform('unknown'), otherPlatform('s390x'), forRoot]);
  expect(await site('deploy', image)).toContain('Downloaded 2 of 2 layers');
  await answers(ash, 'site', /^one$/);
  await registry.push('site', [otherPlatform('riscv64'), forRoot]);
  expect(await status()).toBe('current');
});

test('an automatic update makes a backup and pulls only the new layer', LONG, async () => {
  await site('volumes:create', 'data');
  await site('backups:schedule', 'volume', 'data', '--to', 'ash');
  await registry.push('site', { ...webImage('two'), compression: 'zstd' });
  expect(await status()).toBe('available');
  await site('images:auto-update', 'on', '--backup-first');
  await answers(ash, 'site', /^two$/);
  await expect
    .poll(() => site('builds:output'), LONG)
    .toMatch(/Downloaded 1 of 2 layers.*Backing up the volume data/s);
});

test('a rollback holds the image back, and a digest pins it', LONG, async () => {
  await site('rollback');
  await answers(ash, 'site', /^one$/);
  const checked = await check();
  expect(checked).toMatchObject({ status: 'held', auto_update: true });
  const output = await dock.kith([
    'deploy',
    `${registry.host}/site@${checked.latest}`,
    '-a',
    'site',
    '--',
    'sh',
    '-c',
    'printf ! >> /www/index.html; exec httpd -f -h /www',
  ]);
  expect(output).toContain('Downloaded 0 of 2 layers');
  await answers(ash, 'site', /^two!$/);
  expect(await check()).toMatchObject({ status: 'pinned', auto_update: false });
});

test('a new image app has no limits until it gets some, or a size', LONG, async () => {
  const script = `cd /sys/fs/cgroup; cat /proc/self/oom_score_adj pids.max pids/pids.max memory.max memory/memory.limit_in_bytes cpu.max cpu/cpu.cfs_quota_us >/www/index.html; exec httpd -f -h /www`;
  await site('deploy', `${registry.host}/site`, '--type', `web=${script}`);
  await answers(ash, 'site', /^750\n\d{4,}\n(max|\d{19})\n(max|-1)/);
  await site('containers:set', 'web', 'memory_mib=100', 'reserved_mib=50', 'cpus=0.5', 'pids=300');
  await answers(ash, 'site', /^7[0-4]\d\n300\n104857600\n50000/);
  await site('ps:type', 'standard-1x');
  await answers(ash, 'site', /^500\n256\n1073741824\n(max|-1)/);
});

test(
  'a host of another architecture joins later, and takes over an image and a pushed app',
  LONG,
  async () => {
    const architecture = OWN_ARCHITECTURE === 'amd64' ? 'arm64' : 'amd64';
    const publish = (text: string) =>
      registry.push('both', [webImage('first'), { ...webImage(text), architecture }]);
    for (const name of ['both', 'native'])
      await ash.kith(['apps:create', name, '--no-remote', '--buildpack', 'procfile']);
    await ash.kith(['deploy', await publish('second'), '-a', 'both']);
    await publish('moved');
    const repo = await Repo.create(join(cluster.dir, 'native'), { Procfile: 'task: ./echo built' });
    copyFileSync('/bin/busybox', join(repo.dir, 'echo'));
    await repo.commit({});
    must(await repo.push(ash, 'native'));
    const NODE_OPTIONS = `--require ${join(import.meta.dirname, '../helpers/other-arch.cjs')}`;
    await pi.start({ args: ['--join', await inviteOf(ash)], env: { KITH_RUNTIME: 'docker', NODE_OPTIONS } });
    const lacking = async () =>
      JSON.stringify(await pi.call('/kith/doctor'), null, 1).match(/Release v.* cannot run on.*/g);
    await expect
      .poll(lacking, { ...SOON, interval: 1_000 })
      .toEqual([expect.stringMatching(/site.*is not published for/)]);
    await pi.kith(['peers:drain', 'ash']);
    await dock.killWithContainers();
    await answers(pi, 'both', /^second$/);
    expect(await pi.kith(['run', '-a', 'native', 'task'])).toMatch(/^built$/m);
  },
);
