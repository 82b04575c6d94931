import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, createZstdCompress, zstdDecompressSync } from 'node:zlib';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { openBlobs } from '../../../agent/hosts/blobs/blob-store.ts';
import { createSteadyZstd } from '../../../agent/lib/archives/steady-zstd.ts';
import type { FileParts } from '../../../agent/sites/files/parts.ts';
import { AgentSiteFiles } from '../../../agent/sites/files/site-files.ts';
import { StackChanges } from '../../../agent/sites/files/stack-changes.ts';
import { newestHeldImages } from '../../../src/deploys/stack/related-images.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { Stack } from '../../../src/ledger/cluster/cluster-types.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryMesh, peerId } from '../../hosts/blobs/memory-mesh.ts';
import { appTar, noise } from './contents.ts';

const [ASH, BIRCH] = [peerId('ash'), peerId('birch')];
const imported = () => createZstdCompress({ params: { [constants.ZSTD_c_checksumFlag]: 1 } });

/** Ash has the new image. Birch has an imported one, and has missed the image between them. */
async function hosts({ pack = createSteadyZstd, isOlder = false, isOpLate = false, tail = '' } = {}) {
  const parts = new AsyncDisposableStack();
  onTestFinished(() => parts.disposeAsync());
  const { path } = parts.use(await tempDir('kith-changes-'));
  const [network, log] = [new MemoryMesh(), pino({ level: 'silent' })];
  const view = { stacks: new Map<string, Stack>() };
  let bytes = 0;
  async function start(name: string) {
    const own = network.peer(name);
    const open: typeof own.open = async (...args) => {
      const channel = await own.open(...args);
      const push = channel.push.bind(channel);
      channel.push = (chunk: Buffer | null) => {
        bytes += chunk?.length ?? 0;
        return push(chunk);
      };
      return channel;
    };
    const mesh = { ...own, open };
    const blobs = parts.use(await openBlobs({ dir: join(path, name), mesh, log }));
    let seen = isOpLate && name === BIRCH ? { stacks: new Map() } : view;
    const all = {
      blobs,
      log,
      folder: join(path, `${name}-files`),
      closing: new AbortController().signal,
      localPeer: { view: () => seen, when: async () => (seen = view) },
      siteLinks: { reportWith() {}, serve() {} },
      holders: () => [],
      others: () => [],
    } as unknown as FileParts;
    if (!isOlder || name === BIRCH)
      blobs.useShortcut(new StackChanges({ ...all, mesh }, new AgentSiteFiles(all)));
    return blobs;
  }
  const [ash, birch] = [await start(ASH), await start(BIRCH)];
  const former = await birch.write(imported().end(await appTar(3, 'old')));
  const { id } = await ash.write(
    Readable.from([await buffer(pack().end(await appTar(3, 'new'))), Buffer.from(tail, 'hex')]),
  );
  view.stacks.set('x64', {
    name: 'a',
    arch: 'x64',
    blob: id,
    bytes: 1,
    setAt: 0,
    earlier: ['b'.repeat(64) as BlobId, former.id],
  });
  const kept = () => newestHeldImages(view, (blob) => birch.has(blob));
  return { ash, birch, id, former: former.id, kept, network, sent: () => bytes };
}

test('a host keeps its former image until it has fetched the changes', async () => {
  const { birch, id, former, kept, sent } = await hosts();
  expect(kept()).toEqual([former]);
  await birch.fetch(id, [peerId('absent'), ASH]);
  expect(await birch.verify(id)).toBe(true);
  expect(sent()).toBeLessThan(60_000);
  expect(kept()).toEqual([id]);
});

test('an offer that overtakes its op sends only the changes', async () => {
  const { ash, id, sent } = await hosts({ isOpLate: true });
  expect(await ash.replicate(id, [BIRCH], 1)).toEqual([BIRCH]);
  expect(sent()).toBeLessThan(60_000);
});

test.each([
  ['from an older agent', { isOlder: true }, false],
  ['that another program packed', { pack: imported }, false],
  // An empty skippable frame.
  ['whose rebuilt copy has another id', { tail: '502a4d1800000000' }, true],
])('downloads the whole of an image %s', async (_, options, isTried) => {
  const { birch, id, network, sent } = await hosts(options);
  await birch.fetch(id, [ASH]);
  expect(await birch.verify(id)).toBe(true);
  expect(sent()).toBeGreaterThan(3_000_000);
  expect(network.opened.includes('birch>ash blob-chunks')).toBe(isTried);
});

test('packing does not depend on how the content arrives', async () => {
  const content = Buffer.from(noise('a', 128 * 1024).toString('hex'));
  const packed = new Set<string>();
  for (const cut of [1, 100_000, content.length - 1, content.length]) {
    const pieces = [content.subarray(0, cut), content.subarray(cut)];
    packed.add((await buffer(Readable.from(pieces).compose(createSteadyZstd()))).toString('hex'));
  }
  expect(packed.size).toBe(1);
});

test("a change at a stack's start leaves its last packed bytes as they are, for backups", async () => {
  const text = Buffer.from(noise('stack', 4_000_000).toString('hex'));
  const pack = (...pieces: Buffer[]) => buffer(Readable.from(pieces).compose(createSteadyZstd()));
  const [before, after] = [await pack(text), await pack(noise('patch', 7 * 512), text)];
  expect(zstdDecompressSync(before).equals(text)).toBe(true);
  expect(after.includes(before.subarray(-1_000_000))).toBe(true);
});
