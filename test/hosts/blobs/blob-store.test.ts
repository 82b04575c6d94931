import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFile, readdir, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable, type Duplex } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { damagedBlobs, mendBlobs } from '../../../agent/hosts/blobs/blob-scrub.ts';
import { removeIfDamaged } from '../../../agent/lib/files/remove-if-damaged.ts';
import { isBlobId } from '../../../agent/lib/peer-service/shapes.ts';
import type { BlobId } from '../../../src/ids.ts';
import { openBlobs, type BlobStore } from '../../../agent/hosts/blobs/blob-store.ts';
import { eventually } from '../../helpers/eventually.ts';
import { rot } from '../../helpers/rot.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryMesh, peerId } from './memory-mesh.ts';

const log = pino({ level: 'silent' });
const soon = (): AbortSignal => AbortSignal.timeout(60_000);

async function openPeers(mesh: MemoryMesh, ...names: readonly string[]) {
  const dir = await tempDir();
  const stores: BlobStore[] = [];
  for (const name of names)
    stores.push(await openBlobs({ dir: join(dir.path, name), mesh: mesh.peer(name), log, freeBytesMin: 0 }));
  return {
    stores,
    dir: dir.path,
    async [Symbol.asyncDispose]() {
      for (const store of stores) await store[Symbol.asyncDispose]();
      await dir[Symbol.asyncDispose]();
    },
  };
}

function idOf(bytes: Uint8Array): BlobId {
  const id = createHash('sha256').update(bytes).digest('hex');
  if (!isBlobId(id)) throw new Error(`No blob id: ${id}`);
  return id;
}

/** Fakes the `blob` service: reads the request, then calls `answer` with the channel and the requested offset. */
function serveRaw(mesh: MemoryMesh, name: string, answer: (channel: Duplex, offset: number) => void): void {
  mesh.peer(name).serve('blob', (channel) => {
    channel.on('error', () => undefined);
    void once(channel, 'data').then(([line]: Buffer[]) => answer(channel, JSON.parse(String(line)).offset));
  });
}

test('a blob is stored under its hash and found again after reopening', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a');
  const bytes = randomBytes(300_000);
  const { id, bytes: size } = await peers.stores[0]!.write(Readable.from([bytes]));
  expect(id).toBe(idOf(bytes));
  expect(size).toBe(300_000);
  await using again = await openBlobs({
    dir: join(peers.dir, 'a'),
    mesh: mesh.peer('a'),
    log,
    freeBytesMin: 0,
  });
  expect(again.list()).toEqual([id]);
  expect(await readFile(again.path(id))).toEqual(bytes);
});

test('opening the store removes partial files left by a crash', async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, 'tmp-torn'), 'half');
  await using store = await openBlobs({
    dir: dir.path,
    mesh: new MemoryMesh().peer('a'),
    log,
    freeBytesMin: 0,
  });
  expect(store.list()).toEqual([]);
  expect(await readdir(dir.path)).toEqual([]);
});

test('rejects a write that would leave too little free space', async () => {
  await using dir = await tempDir();
  await using store = await openBlobs({
    dir: dir.path,
    mesh: new MemoryMesh().peer('a'),
    log,
    freeBytesMin: Number.MAX_SAFE_INTEGER,
  });
  // Like an upload, this stream emits an error when it is destroyed.
  const upload = new PassThrough().compose(new PassThrough());
  await expect(store.write(upload)).rejects.toMatchObject({ code: 'disk_full' });
  await expect(store.fetch(idOf(Buffer.from('x')), [peerId('b')], soon())).rejects.toMatchObject({
    code: 'disk_full',
  });
  expect(await readdir(dir.path)).toEqual([]);
});

test('a failed source stream leaves no files behind', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a');
  const broken = Readable.from(
    (async function* () {
      yield Buffer.from('some');
      throw new Error('broke off');
    })(),
  );
  await expect(peers.stores[0]!.write(broken)).rejects.toThrow('broke off');
  expect(await readdir(join(peers.dir, 'a'))).toEqual([]);
});

test('a fetch skips peers that do not have the blob', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b', 'c');
  const [a, b] = peers.stores;
  const bytes = randomBytes(1_000_000);
  const { id } = await a!.write(Readable.from([bytes]));
  let changes = 0;
  b!.onChange(() => (changes += 1));
  await b!.fetch(id, [peerId('gone'), peerId('c'), peerId('a')], soon());
  expect(await readFile(b!.path(id))).toEqual(bytes);
  expect(changes).toBe(1);
});

test('fetches an empty blob', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from([]));
  await peers.stores[1]!.fetch(id, [peerId('a')], soon());
  expect(peers.stores[1]!.has(id)).toBe(true);
});

test('an interrupted fetch resumes from the next peer at the same offset', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const bytes = randomBytes(100_000);
  const { id } = await peers.stores[0]!.write(Readable.from([bytes]));
  serveRaw(mesh, 'short', (channel, offset) => {
    channel.end(Buffer.concat([Buffer.from(`{"size":${bytes.length}}\n`), bytes.subarray(offset, 40_000)]));
  });
  const offsets: number[] = [];
  serveRaw(mesh, 'rest', (channel, offset) => {
    offsets.push(offset);
    channel.end(Buffer.concat([Buffer.from(`{"size":${bytes.length}}\n`), bytes.subarray(offset)]));
  });
  await peers.stores[1]!.fetch(id, [peerId('short'), peerId('rest')], soon());
  expect(offsets).toEqual([40_000]);
});

test('tries another peer after receiving corrupt data', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const bytes = randomBytes(50_000);
  const { id } = await peers.stores[0]!.write(Readable.from([bytes]));
  serveRaw(mesh, 'liar', (channel, offset) => {
    channel.end(
      Buffer.concat([Buffer.from(`{"size":${bytes.length}}\n`), randomBytes(bytes.length - offset)]),
    );
  });
  await peers.stores[1]!.fetch(id, [peerId('liar'), peerId('a')], soon());
  expect(await readFile(peers.stores[1]!.path(id))).toEqual(bytes);
});

test('fails clearly and leaves no files if every peer sends corrupt data', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'b');
  serveRaw(mesh, 'liar', (channel) => channel.end('{"size":3}\nabc'));
  const id = idOf(Buffer.from('abd'));
  await expect(peers.stores[0]!.fetch(id, [peerId('liar')], soon())).rejects.toMatchObject({
    code: 'unavailable',
  });
  expect(await readdir(join(peers.dir, 'b'))).toEqual([]);
});

test('tries the next peer when a transfer stalls', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from([randomBytes(5_000)]));
  serveRaw(mesh, 'mute', () => undefined);
  await peers.stores[1]!.fetch(id, [peerId('mute'), peerId('a')], soon());
  expect(peers.stores[1]!.has(id)).toBe(true);
});

test('concurrent fetches of a blob share one download', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from([randomBytes(200_000)]));
  await Promise.all(Array.from({ length: 5 }, () => peers.stores[1]!.fetch(id, [peerId('a')], soon())));
  expect(mesh.opened.filter((text) => text === 'b>a blob')).toHaveLength(1);
});

test('a fetch ends when its signal aborts, and the next one starts afresh', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from(['hello']));
  const { promise, resolve } = Promise.withResolvers<void>();
  serveRaw(mesh, 'mute', () => resolve());
  const stop = new AbortController();
  const first = peers.stores[1]!.fetch(id, [peerId('mute')], stop.signal);
  await promise;
  stop.abort();
  await expect(first).rejects.toMatchObject({ code: 'timeout' });
  await peers.stores[1]!.fetch(id, [peerId('a')], soon());
  expect(peers.stores[1]!.has(id)).toBe(true);
});

test('replicate skips failing peers until it has the requested number of copies', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b', 'c', 'd');
  const { id } = await peers.stores[0]!.write(Readable.from([randomBytes(500_000)]));
  mesh.disconnect('b');
  const to = ['a', 'b', 'c', 'd'].map(peerId);
  const holders = await peers.stores[0]!.replicate(id, to, 2, soon());
  expect([...holders].sort()).toEqual(['c', 'd']);
  expect(peers.stores.map((store) => store.has(id))).toEqual([true, false, true, true]);
});

test('replicate reports when no peer stored a copy', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from(['x']));
  mesh.disconnect('b');
  expect(await peers.stores[0]!.replicate(id, [peerId('b')], 2, soon())).toEqual([]);
});

test('a removed blob is unavailable locally and to other peers', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from(['x']));
  await peers.stores[0]!.remove(id);
  expect(() => peers.stores[0]!.path(id)).toThrow('not on this host');
  await expect(peers.stores[1]!.fetch(id, [peerId('a')], soon())).rejects.toMatchObject({
    code: 'unavailable',
  });
});

test('rejects malformed blob requests', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a');
  for (const ask of ['{"id":"../key","offset":0}\n', 'nonsense\n', `${'x'.repeat(10_000)}\n`]) {
    const channel = await mesh.peer('stranger').open(peerId('a'), 'blob', soon());
    channel.on('error', () => undefined);
    const closed = once(channel, 'close');
    channel.resume();
    channel.end(ask);
    await closed;
  }
  expect((await peers.stores[0]!.write(Readable.from(['x']))).bytes).toBe(1);
});

const LARGE = randomBytes(12 * 1024 ** 2);
const LARGE_HEAD = Buffer.from(`{"size":${LARGE.length}}\n`);

test('fetches ranges from several peers, with one that is slow, one that dies and one that sends too much', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const { id } = await peers.stores[0]!.write(Readable.from([LARGE]));
  serveRaw(mesh, 'slow', (channel, offset) => {
    channel.write(LARGE_HEAD);
    let at = offset;
    const drip = setInterval(() => channel.write(LARGE.subarray(at, (at += 1))), 100);
    onTestFinished(() => clearInterval(drip));
  });
  serveRaw(mesh, 'dying', (channel, offset) => {
    channel.end(Buffer.concat([LARGE_HEAD, LARGE.subarray(offset, offset + 1_000)]));
    mesh.disconnect('dying');
  });
  serveRaw(mesh, 'lavish', (channel, offset) =>
    channel.end(Buffer.concat([LARGE_HEAD, LARGE.subarray(offset)])),
  );
  const names = ['slow', 'dying', 'lavish', 'a'];
  await peers.stores[1]!.fetch(id, names.map(peerId));
  expect(mesh.opened.slice(0, 4)).toEqual(names.map((name) => `b>${name} blob`));
  expect(idOf(await readFile(peers.stores[1]!.path(id)))).toBe(id);
});

test('a damaged copy among several does not spoil the fetch, and its holder stops listing it', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b', 'c');
  const [a, b, c] = peers.stores;
  const id = idOf(LARGE);
  for (const store of [a!, b!]) await store.write(Readable.from([LARGE]));
  await writeFile(a!.path(id), Buffer.alloc(LARGE.length));
  await c!.fetch(id, [peerId('a'), peerId('b')]);
  expect(idOf(await readFile(c!.path(id)))).toBe(id);
  await eventually(() => a!.list().length === 0, { withinMs: 60_000 });
  expect(b!.has(id)).toBe(true);
});

test('a fetch resumes where a failed one stopped', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'b');
  serveRaw(mesh, 'a', (channel) => {
    channel.end(Buffer.concat([LARGE_HEAD, LARGE.subarray(0, 1_000)]));
    mesh.disconnect('a');
  });
  await expect(peers.stores[0]!.fetch(idOf(LARGE), [peerId('a')])).rejects.toThrow('Cannot fetch');
  const offsets: number[] = [];
  serveRaw(mesh, 'a', (channel, offset) => {
    offsets.push(offset);
    channel.end(Buffer.concat([LARGE_HEAD, LARGE.subarray(offset)]));
  });
  await peers.stores[0]!.fetch(idOf(LARGE), [peerId('a')]);
  expect(offsets).toEqual([1_000]);
});

test('an old copy that is offered again counts as new for collection', async () => {
  await using peers = await openPeers(new MemoryMesh(), 'a', 'b');
  const [a, b] = peers.stores;
  const { id } = await a!.write(Readable.from(['slug']));
  await a!.replicate(id, [peerId('b')], 1);
  await utimes(b!.path(id), 0, 0);
  await a!.replicate(id, [peerId('b')], 1);
  expect((await stat(b!.path(id))).mtimeMs).toBeGreaterThan(0);
});

test('keeps and reports a damaged blob until a good copy replaces it', async () => {
  const mesh = new MemoryMesh();
  await using peers = await openPeers(mesh, 'a', 'b');
  const id = idOf(Buffer.from('backup'));
  for (const store of peers.stores) await store.write(Readable.from(['backup']));
  await rot(peers.stores[0]!.path(id));
  expect(await Promise.all(peers.stores.map((store) => store.verify(id)))).toEqual([false, true]);
  await using blobs = await openBlobs({
    dir: join(peers.dir, 'a'),
    mesh: mesh.peer('restarted'),
    log,
    freeBytesMin: 0,
  });
  await mendBlobs({ blobs, holders: () => [] }, () => true);
  expect([blobs.has(id), blobs.list(), damagedBlobs(blobs, 'a')]).toMatchObject([
    true,
    [],
    [{ id: 'blob_damaged' }],
  ]);
  await mendBlobs({ blobs, holders: () => [peerId('b')] }, () => true);
  expect([await readFile(blobs.path(id), 'utf8'), blobs.list()]).toEqual(['backup', [id]]);
  expect(await readdir(join(peers.dir, 'a'))).toEqual([id]);
});

test('replaces a damaged copy before it confirms an offer', async () => {
  await using peers = await openPeers(new MemoryMesh(), 'a', 'b');
  const id = idOf(Buffer.from('slug'));
  for (const store of peers.stores) await store.write(Readable.from(['slug']));
  await rot(peers.stores[1]!.path(id));
  await peers.stores[0]!.replicate(id, [peerId('b')], 1);
  expect(await readFile(peers.stores[1]!.path(id), 'utf8')).toBe('slug');
});

test.for<[string, (blobs: BlobStore, id: BlobId) => Promise<void>]>([
  ['a failed start', removeIfDamaged],
  [
    'a scrub of unneeded blobs',
    (blobs, id) => blobs.verify(id).then(() => mendBlobs({ blobs, holders: () => [] }, () => false)),
  ],
])('%s removes a blob only if it is damaged', async ([, check]) => {
  await using peers = await openPeers(new MemoryMesh(), 'a');
  const blobs = peers.stores[0]!;
  const { id } = await blobs.write(Readable.from(['backup']));
  await check(blobs, id);
  expect(blobs.has(id)).toBe(true);
  await rot(blobs.path(id));
  await check(blobs, id);
  expect(blobs.has(id)).toBe(false);
});
