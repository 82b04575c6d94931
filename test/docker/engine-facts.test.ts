import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { imageFolderOf, storeFactsOf } from '../../agent/lib/docker/image-folder.ts';
import { lxcObstacle } from '../../agent/dynos/lib/lxc-obstacle.ts';
import { cannotRunDynos, remapsUsers, setupOf } from '../../agent/dynos/runtimes/docker/engine-facts.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const PLAIN = { ID: 'a', ServerVersion: '20.10.24', SecurityOptions: ['name=seccomp,profile=default'] };
const REMAPPED = { ...PLAIN, SecurityOptions: [...PLAIN.SecurityOptions, 'name=userns'] };
const ROOTLESS = { ...PLAIN, SecurityOptions: [...PLAIN.SecurityOptions, 'name=rootless'] };

test('turning on userns-remap counts as a new Engine setup', () => {
  expect(setupOf(REMAPPED)).not.toBe(setupOf(PLAIN));
});

test('detects Engines that remap users', () => {
  expect([PLAIN, REMAPPED, ROOTLESS].map(remapsUsers)).toEqual([false, true, true]);
});

test('names userns-remap in the error and its hint', () => {
  expect(cannotRunDynos(REMAPPED, new Error('refused'))).toMatchObject({
    message: 'Cannot run dynos with Docker 20.10.24 with userns-remap: refused',
    hint: expect.stringContaining('remove "userns-remap"'),
  });
});

test("finds images in containerd's folder if the system's containerd stores them", async () => {
  await using dir = await tempDir();
  writeFiles(dir.path, {
    'moved/etc/containerd/config.toml': "version = 3\nroot = '/mnt/ssd'\n",
    'usual/run/containerd/containerd.sock': '',
    'usual/etc/containerd/config.toml': '#root = "/a"\n[plugins.b]\n  root = "/b"\n',
  });
  const classic = {
    DockerRootDir: '/mnt/docker',
    Containerd: { Address: '/run/containerd/containerd.sock' },
  };
  const store = { ...classic, DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] };
  const own = { ...store, Containerd: { Address: '/var/run/docker/containerd/containerd.sock' } };
  for (const facts of [classic, own]) expect(await imageFolderOf(facts)).toBe('/mnt/docker');
  for (const name of ['usual', 'absent'])
    expect(await imageFolderOf(store, join(dir.path, name))).toBe('/var/lib/containerd');
  expect(await imageFolderOf(store, join(dir.path, 'moved'))).toBe('/mnt/ssd');
  const before27 = { ...store, Containerd: null };
  expect(await imageFolderOf(before27, join(dir.path, 'usual'))).toBe('/var/lib/containerd');
  expect(await imageFolderOf(before27, join(dir.path, 'absent'))).toBe('/mnt/docker');
});

test("asks for containerd's address in an API version that has it", async () => {
  await using dir = await tempDir();
  const socket = join(dir.path, 'docker.sock');
  const Containerd = { Address: '/run/containerd/containerd.sock' };
  const DriverStatus = [['driver-type', 'io.containerd.snapshotter.v1']];
  await using server = createServer(({ url = '' }, response) => {
    const minor = Number(/^\/v1\.(\d+)/.exec(url)?.[1] ?? 51);
    response.end(JSON.stringify({ ApiVersion: '1.51', DriverStatus, ...(minor >= 46 && { Containerd }) }));
  });
  await once(server.listen(socket), 'listening');
  expect(await storeFactsOf(await connectEngine(`unix://${socket}`))).toMatchObject({ Containerd });
});

test('a missing br_netfilter is an obstacle only in LXC', async () => {
  await using dir = await tempDir();
  expect(await lxcObstacle(dir.path)).toBeNull();
  writeFiles(dir.path, { 'run/systemd/container': 'lxc\n' });
  expect(await lxcObstacle(dir.path)).toContain('modprobe br_netfilter');
  writeFiles(dir.path, { 'proc/sys/net/bridge/bridge-nf-call-iptables': '1\n' });
  expect(await lxcObstacle(dir.path)).toBeNull();
});
