// @module-tag ssh
import { execFileSync, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { KITH } from '../../scripts/lib/agent-process.ts';
import type { UpgradeResource } from '../../src/api/hosts/upgrade.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { packAgent } from '../hosts/upgrades/packages.ts';
import { DEBIAN_ARCH, packRelease, serveReleases, type ReleaseServer } from '../hosts/upgrades/release.ts';
import { runKith, type Ran } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const RUNNING = '1.0.0+20270101000000.fc2b05e9';
const OTHER_ARCH =
  process.arch === 'x64' ? { node: 'arm64', debian: 'arm64' } : { node: 'x64', debian: 'amd64' };

let dir: Awaited<ReturnType<typeof tempDir>>;
let releases: ReleaseServer;
let api: StubApi;

beforeEach(async () => {
  [dir, releases, api] = await Promise.all([tempDir(), serveReleases(), StubApi.start()]);
  answer([process.arch], releases.url);
});
afterEach(() => void vi.unstubAllEnvs());
afterEach(() => Promise.all([dir, releases, api].map((each) => each[Symbol.asyncDispose]())));

function answer(archs: readonly string[], url: string | null): void {
  const upgrade: UpgradeResource = {
    id: null,
    version: null,
    state: 'none',
    hosts: archs.map((arch) => ({ id: arch, name: arch, arch, version: RUNNING, state: 'idle', note: '' })),
    key: null,
    releases: { url, check: false, latest: null },
  };
  api.on('GET /kith/upgrade', upgrade).on('PUT /kith/upgrade', upgrade).on('PUT /kith/upgrade/bundles/*', {});
}

function upgrade(...args: readonly string[]): Promise<Ran> {
  return runKith(['upgrade', '--no-wait', ...args], { env: { KITH_HOST: api.host, KITH_TOKEN: 'secret' } });
}

/** @returns the path of its Debian package */
function publish(version: string, cut?: string): string {
  const file = packRelease(dir.path, version, undefined);
  releases.publish(version, dirname(file), cut);
  return file;
}

function addToRelease(folder: string, file: string, name: string): void {
  cpSync(file, join(folder, name));
  appendFileSync(join(folder, 'SHA256SUMS'), `${hash('sha256', readFileSync(file))}  ${name}\n`);
}

function downloads(): readonly string[] {
  return releases.asked.flatMap((path) => /kith[^/]+$/.exec(path) ?? []);
}

test('follows the redirects to the newest release, and sends its package', async () => {
  publish('1.1.0');
  publish('1.2.0');
  expect(await upgrade()).toMatchObject({ status: 0 });
  expect(api.sent('PUT /kith/upgrade').body).toMatchObject({ version: '1.2.0', downgrade: false });
  expect(downloads()).toEqual([`kith_1.2.0_${DEBIAN_ARCH}.deb`]);
});

test('takes a named version, and an address from --from', async () => {
  answer([process.arch], null);
  publish('1.1.0');
  publish('1.2.0');
  expect(await upgrade('v1.1.0', '--from', `${releases.url}/`)).toMatchObject({ status: 0 });
  expect(api.sent('PUT /kith/upgrade').body).toMatchObject({ version: '1.1.0' });
});

test('downloads a Debian package for each architecture', async () => {
  answer(['x64', 'arm64'], releases.url);
  const other = packRelease(join(dir.path, 'other'), '1.1.0', undefined, OTHER_ARCH.debian);
  addToRelease(dirname(publish('1.1.0')), other, `kith_1.1.0_${OTHER_ARCH.debian}.deb`);
  await upgrade();
  expect(downloads()).toEqual(['kith_1.1.0_amd64.deb', 'kith_1.1.0_arm64.deb']);
  expect(api.sent('PUT /kith/upgrade').body).toMatchObject({
    bundles: { x64: expect.any(String), arm64: expect.any(String) },
  });
});

test('takes the npm package if no Debian package suits the hosts', async () => {
  answer([OTHER_ARCH.node], releases.url);
  const folder = dirname(publish('1.1.0'));
  expect((await upgrade()).stderr).toContain('no package that suits these hosts');
  addToRelease(folder, packAgent(join(dir.path, 'npm'), '1.1.0', ''), 'kith-1.1.0.tgz');
  expect(await upgrade()).toMatchObject({ status: 0 });
  expect(downloads()).toEqual(['kith-1.1.0.tgz']);
});

test('downloads no package if the newest release is running, or is older', async () => {
  publish('1.0.0');
  expect(await upgrade()).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('already run Kith 1.0.0'),
  });
  publish('0.9.0');
  expect(await upgrade()).toMatchObject({ status: 2, stderr: expect.stringContaining('--downgrade') });
  expect(downloads()).toEqual([]);
  await upgrade('--downgrade');
  expect(api.sent('PUT /kith/upgrade').body).toMatchObject({ version: '0.9.0', downgrade: true });
});

test('without an address, a missing source is still a usage error', async () => {
  answer([process.arch], null);
  expect(await upgrade()).toMatchObject({ status: 2, stderr: expect.stringContaining('Missing SOURCE') });
});

const sums = (file: string): string => join(dirname(file), 'SHA256SUMS');

test.for<[string, () => unknown, string, ...string[]]>([
  ['a wrong checksum', () => appendFileSync(publish('1.1.0'), '\n'), "does not match the release's checksum"],
  ['a cut download', () => publish('1.1.0', '.deb'), 'the connection closed before the end'],
  ['a cut list', () => publish('1.1.0', 'SUMS'), 'the connection closed before the end'],
  ['a missing package', () => rmSync(publish('1.1.0')), 'the server does not have it'],
  ['no release', () => {}, 'Found no release at'],
  ['an unknown version', () => publish('1.1.0'), 'Found no release 1.5.0', '1.5.0'],
  [
    'a login page',
    () => writeFileSync(sums(publish('1.1.0')), '<h1>Log in</h1>'),
    'does not list the packages',
  ],
  ['an endless list', () => writeFileSync(sums(publish('1.1.0')), 'a'.repeat(70_000)), 'larger than 64 KiB'],
  [
    'a path in the list',
    () => writeFileSync(sums(publish('1.1.0')), `${'a'.repeat(64)}  ../kith-1.1.0.tgz\n`),
    'does not list the packages',
  ],
  [
    'another hash than --integrity',
    () => publish('1.1.0'),
    'does not match --integrity',
    '--integrity',
    'a'.repeat(64),
  ],
  ['a login in the address', () => {}, 'without a login', '--from', 'http://ada:secret@127.0.0.1:1/releases'],
  ['a word that is not a version', () => publish('1.1.0'), 'neither a file nor a version', 'status'],
  [
    'a package of another version',
    () => {
      const file = publish('1.1.0');
      rmSync(sums(file));
      addToRelease(dirname(file), packRelease(dir.path, '1.0.1', undefined), `kith_1.1.0_${DEBIAN_ARCH}.deb`);
    },
    'contains Kith 1.0.1',
  ],
])('sends nothing to the cluster after %s', async ([, prepare, message, ...args]) => {
  prepare();
  const { status, stderr } = await upgrade(...args);
  expect(stderr).toContain(message);
  expect(status).not.toBe(0);
  expect(api.asked.filter((route) => !route.startsWith('GET'))).toEqual([]);
});

test.for(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('leaves no temporary files after %s', async (signal) => {
  await using silent = createServer((socket) => socket.on('error', () => {}).resume());
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  answer([process.arch], `http://127.0.0.1:${(silent.address() as AddressInfo).port}`);
  const temp = join(dir.path, 'temp');
  mkdirSync(temp);
  const env = { PATH: process.env['PATH'], HOME: dir.path, KITH_HOST: api.host, KITH_TOKEN: 'secret' };
  const child = spawn(KITH, ['upgrade'], { env: { ...env, TMPDIR: temp }, stdio: 'ignore' });
  await once(silent, 'connection');
  child.kill(signal);
  await once(child, 'exit');
  expect(readdirSync(temp)).toEqual([]);
});

test('names a temporary folder that does not exist', async () => {
  vi.stubEnv('TMPDIR', join(dir.path, 'gone'));
  expect(await upgrade()).toMatchObject({ status: 1, stderr: expect.stringContaining('Set TMPDIR') });
});

test('names a temporary folder that fills up, in whichever step', { tags: ['disks'] }, async () => {
  const tarball = packAgent(join(dir.path, 'npm'), '1.1.0', '');
  publish('1.1.0');
  const temp = join(dir.path, 'temp');
  mkdirSync(temp);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'tmpfs', temp]);
  using _ = { [Symbol.dispose]: () => void execFileSync('umount', ['-l', temp]) };
  vi.stubEnv('TMPDIR', temp);
  for (const args of [[], [tarball]]) {
    for (let kib = 4; ; kib += 8) {
      execFileSync('mount', ['-o', `remount,size=${kib}k`, temp]);
      const { status, stderr } = await upgrade(...args);
      if (status === 0) break;
      expect(stderr).toContain(`The temporary folder "${temp}" is full`);
    }
  }
});
