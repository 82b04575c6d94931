import { createCipheriv } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { expect, test } from 'vitest';
import { linkSite, siteWhen } from '../helpers/sites.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';

const TEST = { timeout: 300_000 };
const NOISE = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(4_000_000),
);
const cluster = useCluster(1);
const [office, box] = [cluster.peer('ash'), cluster.stranger('box')];

async function importStack(peer: Peer, patch: string): Promise<void> {
  const [tar, file] = [pack(), join(cluster.dir, 'stack.tar.zst')];
  tar.entry({ name: 'etc/patch' }, `patch=${patch}\n`);
  tar.entry({ name: 'usr/bin/bash' }, readFileSync('/bin/bash').subarray(0, 64));
  tar.entry({ name: 'usr/lib/noise' }, NOISE);
  tar.finalize();
  writeFileSync(file, zstdCompressSync(await buffer(tar)));
  await peer.kith(['stack:import', file]);
}

async function patchAtSite(): Promise<string | undefined> {
  const { stacks } = await box.call<{ stacks: { blob: string }[] }>('/kith/stacks');
  const tar = zstdDecompressSync(readFileSync(join(box.dir, 'blobs', stacks[0]?.blob ?? '')));
  return /patch=(\w+)/.exec(tar.toString('latin1'))?.[1];
}

test("a site keeps a stack that is newer than its office's", TEST, async () => {
  await Promise.all([box.start({}), importStack(office, 'old')]);
  await linkSite(office, box, 'leeds');
  await siteWhen(office, 'leeds', ({ stack }) => stack?.state === 'own');
  await importStack(box, 'own');
  await siteWhen(office, 'leeds', ({ stack }) => stack?.state === 'current');
  expect(await patchAtSite()).toBe('own');
});

test(
  "an office's new stack reaches the site with no command, and only its changes travel",
  TEST,
  async () => {
    await importStack(office, 'new');
    await expect.poll(patchAtSite, { timeout: WAIT_MS, interval: 500 }).toBe('new');
    const site = await siteWhen(office, 'leeds', ({ stack }) => stack?.state === 'current');
    expect(site.bytes_this_month).toBeGreaterThan(0);
    expect(site.bytes_this_month).toBeLessThan(NOISE.length / 10);
  },
);
