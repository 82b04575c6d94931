// @module-tag docker
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunReport } from '../../cli/lib/deploys/compose/report.ts';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import type { FolderResource } from '../../src/api/data/folder.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster } from '../cluster/cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { startRegistry, webImage, type TestRegistry } from '../helpers/images.ts';

const cluster = useCluster(2, { KITH_RUNTIME: 'docker' });
const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
const cwd = join(cluster.dir, 'cinema');
/** Both peers run on this computer, so each has the folder at another path. */
const [onAsh, onBirch] = [join(cwd, 'my films'), join(cwd, 'nas')];
const UP = ['compose:up', '--allow', 'folders'];
const WAIT = { timeout: 90_000, interval: 200 };
let registry: TestRegistry;

const folder = async () => (await ash.call<FolderResource[]>('/kith/folders'))[0] as FolderResource;

beforeAll(async () => {
  registry = await startRegistry();
  await registry.allow(ash);
  const base = webImage('of the image');
  const image = await registry.push('cinema', {
    ...base,
    config: { ...base.config, Volumes: { '/www': {} } },
  });
  const cinema = {
    image,
    ports: ['80'],
    stop_signal: 'SIGKILL',
    volumes: [`${onAsh}:/www`, './key:/key:ro'],
  };
  writeFiles(cwd, { 'compose.yaml': JSON.stringify({ services: { cinema } }), key: 'secret' });
  chmodSync(join(cwd, 'key'), 0o600);
});

afterAll(async () => {
  cluster.killAll();
  spawnSync('umount', ['-l', onBirch]);
  await registry[Symbol.asyncDispose]();
  for (const { dir } of cluster.peers) await removeFromEngine(dir);
});

test('a missing folder stops compose:up, and is not created', async () => {
  expect((await ash.tryKith(UP, { cwd })).stderr).toContain('does not exist on "ash"');
  expect(await ash.call('/apps')).toEqual([]);
  expect(existsSync(onAsh)).toBe(false);
});

test('a dyno sees later files of the folder, and the mode and owner of a mounted file', async () => {
  mkdirSync(onAsh);
  await ash.kith(UP, { cwd });
  writeFiles(onAsh, { 'index.html': 'on ash' });
  await answers(ash, 'cinema', /^on ash$/);
  expect(statSync(onAsh).uid).toBe(process.getuid?.());
  const access = await ash.kith(['ps:exec', '-a', 'cinema', '["/bin/busybox","stat","-c","%a %u","/key"]']);
  expect(access).toContain(`600 ${process.getuid?.()}`);
  const { services } = await ash.json<RunReport>(['compose:up'], { cwd });
  expect(services.flatMap(({ changes }) => changes)).toEqual([]);
});

test('the dyno moves when its host loses the folder', async () => {
  const { name } = await folder();
  writeFiles(onBirch, { 'index.html': 'on birch' });
  await ash.kith(['folders:add', name, onBirch, '--peer', 'birch']);
  renameSync(onAsh, `${onAsh}.gone`);
  await answers(ash, 'cinema', /^on birch$/);
  expect((await ash.tryKith(['doctor'])).stdout).toContain('does not exist on "ash"');
  expect((await ash.tryKith(['folders:remove', name])).stderr).toContain('"cinema" mounts it');
});

test('a mount that arrives later reaches the dyno, which stops without it', { tags: ['disks'] }, async () => {
  execFileSync('mount', ['-t', 'tmpfs', 'nas', onBirch]);
  writeFiles(onBirch, { 'index.html': 'mounted' });
  await answers(ash, 'cinema', /^mounted$/);
  execFileSync('umount', [onBirch]);
  await expect
    .poll(async () => JSON.stringify(await birch.tryKith(['ps', '-a', 'cinema'])), WAIT)
    .toContain('it is not mounted');
});

test('a folder that no host has can become a volume, which later runs keep', async () => {
  const [project, data] = [{ cwd: join(cluster.dir, 'diary') }, join(cluster.dir, 'diary-data')];
  const diary = { image: await registry.push('diary', webImage('diary')), volumes: [`${data}:/data`] };
  writeFiles(project.cwd, { 'compose.yaml': JSON.stringify({ services: { diary } }) });
  await ash.kith([...UP, '--no-start', '--missing-as-volumes'], project);
  expect(await ash.call('/kith/apps/diary/volumes')).toMatchObject([{ mount: { path: '/data' } }]);
  expect(existsSync(data)).toBe(false);
  const { services } = await ash.json<RunReport>([...UP, '--no-start'], project);
  expect(services.flatMap(({ changes }) => changes)).toEqual([]);
});
