import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { PackageUpgrades } from '../../agent/api/installs/package-upgrades.ts';
import { bundleSignedPackages } from '../../agent/lib/signed-package.ts';
import { takeUpgrades } from '../../agent/sites/rollouts/take-upgrades.ts';
import { mustBeSigned } from '../../src/api/hosts/package-signature.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { startApi } from './harness.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { DEBIAN_ARCH, packRelease } from '../hosts/upgrades/release.ts';
import { signingKey } from '../hosts/upgrades/signing-key.ts';

const BY = { user: 'kith', request: null };
const CONTENT = Buffer.from('a package');
const [{ key, sign }, stranger] = [signingKey(1), signingKey(2)];

/** A host that runs Kith 2.0.0. */
async function setUp(pinned: string | null = key) {
  const api = await startApi();
  onTestFinished(() => api[Symbol.asyncDispose]());
  const { localPeer, blobs } = api;
  localPeer.announce({ format: FORMAT, version: '2.0.0', arch: process.arch });
  const pin = (to: string | null) => localPeer.write({ type: 'upgrade.key', key: to }, BY);
  pin(pinned);
  const store = async (content: Buffer, signature = sign(content)) => ({
    sha256: (await blobs.write(Readable.from([content]))).id,
    signature,
  });

  /** Takes one look at an order for Kith 3.0.0, as a site. */
  async function order(
    { sha256, signature }: { sha256: string; signature: string },
    duringDownload = (): unknown => null,
  ) {
    const stop = new AbortController();
    const wanted = {
      edition: 'one',
      version: '3.0.0',
      bundles: { [process.arch]: {} },
      signed: { key, files: { [process.arch]: { signature } } },
    };
    const fetchBlob = async () => {
      stop.abort();
      duringDownload();
      return { id: sha256 };
    };
    const siteLinks = { contact: () => ({ isConnected: true }), orderOf: () => ({ wanted }) };
    await takeUpgrades(
      { localPeer, blobs, siteLinks, siteFiles: { fetchBlob } } as never,
      { kind: 'upgrade', key: 'upgrade/shop' } as never,
      stop.signal,
    );
    return localPeer.view().upgrade;
  }
  return { api, pin, store, order };
}

async function release(version: string, arch?: string): Promise<Buffer> {
  await using dir = await tempDir();
  return readFileSync(packRelease(dir.path, version, undefined, arch));
}

test.for([
  ['is from the key', stranger.sign(CONTENT)],
  ['does not match its content', sign(Buffer.from('another package'))],
  ['was not made for the namespace', sign(CONTENT, 'git')],
  ['is not an SSH signature', sign(CONTENT, 'kith', 'sha1')],
] as const)('refuses a signature with the reason "%s"', async ([reason, wrong]) => {
  const check = (signature: string) =>
    mustBeSigned(key, { sha256: '', signature }, async (algorithm) => hash(algorithm, CONTENT, 'buffer'));
  await check(sign(CONTENT));
  await expect(check(wrong)).rejects.toThrow(reason);
});

test('unpacks no package until all signatures are verified', async () => {
  const { api, store } = await setUp();
  const packages = [await store(CONTENT), await store(CONTENT, stranger.sign(CONTENT))];
  await expect(bundleSignedPackages(api.blobs, packages, key)).rejects.toThrow('is from the key');
  expect((await api.call('PUT', '/kith/upgrade/signed', { packages })).body).toMatchObject({
    message: expect.stringContaining('is from the key'),
  });
});

test('starts an unsigned upgrade only without a pinned key, and only with a package that arrived intact', async () => {
  const { api, pin, store } = await setUp();
  const stored = await store(CONTENT);
  const start = async (blob: string, version = '3.0.0') =>
    (await api.call('PUT', '/kith/upgrade', { version, bundles: { x64: blob } })).status;
  expect(await start(stored.sha256)).toBe(409);
  pin(null);
  expect((await api.call('PUT', '/kith/upgrade/signed', { packages: [stored] })).status).toBe(409);
  expect((await api.call('PUT', `/kith/upgrade/bundles/${stored.sha256}`, 'damaged')).status).toBe(422);
  expect([
    await start('0'.repeat(64)),
    await start(stored.sha256, 'new'),
    await start(stored.sha256),
  ]).toEqual([422, 422, 200]);
});

test('a host that has upgrades off opens no package', async () => {
  await using dir = await tempDir();
  const upgrades = new PackageUpgrades({
    dir: join(dir.path, 'work'),
    isAllowed: false,
    apiUrl: () => '',
    closing: AbortSignal.abort(),
  });
  await expect(
    upgrades.start({ format: 'tgz', bytes: Readable.from([]), signature: null, token: '' }),
  ).rejects.toThrow('`upgrades` off');
});

test("a site with a pinned key verifies the office's package itself", async () => {
  const { store, order } = await setUp();
  await expect(order(await store(CONTENT, stranger.sign(CONTENT)))).rejects.toThrow('is from the key');
});

test('a site drops an unverified package if a key is pinned meanwhile, and never allows a downgrade', async () => {
  const { pin, store, order } = await setUp(null);
  expect(await order(await store(CONTENT), () => pin(key))).toBeNull();
  pin(null);
  expect(await order(await store(CONTENT))).toMatchObject({ version: '3.0.0', mayDowngrade: false });
});

test('a signed package must have the right version and architecture', { tags: ['apt', 'ssh'] }, async () => {
  const { api, store, order } = await setUp();
  const old = await store(await release('1.0.0'));
  const foreign = await store(await release('3.0.0', DEBIAN_ARCH === 'amd64' ? 'arm64' : 'amd64'));
  for (const each of [old, foreign]) await expect(order(each)).rejects.toThrow('is not Kith 3.0.0');
  const start = async (packages: readonly object[], downgrade: boolean) =>
    (await api.call('PUT', '/kith/upgrade/signed', { packages, downgrade })).status;
  expect([
    await start([old], false),
    await start([foreign], true),
    await start([old, foreign], true),
    await start([old], true),
  ]).toEqual([409, 422, 422, 200]);
});
