import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pino } from 'pino';
import { afterAll, expect, test } from 'vitest';
import { readPacks, writePacks } from '../../../agent/lib/archives/op-packs.ts';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { onceStored } from '../../../agent/peer/once-stored.ts';
import { openStore } from '../../../agent/hosts/store/store.ts';
import { offerOps, takeOffers } from '../../../agent/hosts/sync/catch-up.ts';
import { copyFromMember, copyLedger, type CopyParts } from '../../../agent/hosts/sync/copy-ledger.ts';
import { serveOps } from '../../../agent/hosts/sync/op-stream.ts';
import { writeLongLedger } from '../../../scripts/bench/scale/long-ledger.ts';
import { decodeOp, encodeOp } from '../../../src/ledger/codec.ts';
import type { Op, StoredOp } from '../../../src/ledger/op.ts';
import { checkCopied } from '../../../src/hosts/sync/check-copied.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const log = pino({ level: 'silent' });
const root = await tempDir();
await writeLongLedger(1_500, root.path);
const source = await openStore(join(root.path, 'store'), log);
const all = await Array.fromAsync(
  source.all((key) => expect.fail(key)),
  decodeOp,
);
const { cluster, author: founder } = (all.find(({ op }) => op.kind === 'cluster.found') as StoredOp).op;
const heights = checkCopied({}, all, cluster);
const { signal } = new AbortController();

afterAll(async () => {
  await source[Symbol.asyncDispose]();
  await root[Symbol.asyncDispose]();
});

function threePeers() {
  const network = new MemoryNetwork();
  const [inviter, other, mesh] = [network.add('inviter'), network.add('other'), network.add('newcomer')];
  for (const member of [inviter, other]) serveOps(member, source, () => heights);
  return { network, inviter, other, mesh, joining: { cluster, members: [], inviter: inviter.self, heights } };
}

test('resumes a copy at its last stored batch, from a member that has the whole ledger', async () => {
  const { network, inviter, mesh, joining } = threePeers();
  await using disk = await openStore(join(root.path, 'copy'), log);
  const crash = new AbortController();
  const stored: string[] = [];
  const store: CopyParts['store'] = {
    getRecord: (key) => disk.getRecord(key),
    append(ops, records) {
      if (stored.length > 0 && !crash.signal.aborted) {
        crash.abort();
        throw new Error('power cut');
      }
      stored.push(...ops.map(({ id }) => id));
      return disk.append(ops, records);
    },
  };
  const parts = { mesh, store, onProgress: () => {} };
  await expect(copyLedger(joining, { ...parts, signal: crash.signal })).rejects.toThrow('aborted');
  network.cut(inviter.self, mesh.self);
  serveOps(network.add('behind'), source, () => ({}));
  await copyLedger(joining, { ...parts, signal });
  expect(new Set(stored)).toEqual(new Set(all.map(({ id }) => id)));
  expect(stored).toHaveLength(all.length + 1);
});

test('gives up on a member that is gone or fails, although another could answer', async () => {
  const { network, inviter, other, mesh } = threePeers();
  await using store = await openStore(join(root.path, 'refill'), log);
  const parts = { mesh, store, signal, onProgress: () => {}, attemptsMax: 2 };
  network.cut(inviter.self, mesh.self);
  expect(await copyFromMember(cluster, inviter.self, parts)).toBe(false);
  expect(await copyFromMember(cluster, network.add('starting').self, parts)).toBe(false);
  expect(await copyFromMember(cluster, other.self, parts)).toBe(true);
  expect(await store.getRecord('copied')).toEqual(heights);
});

test('takes the missing ops from only one of the members that offer them', async () => {
  const { inviter, other, mesh } = threePeers();
  expect(await offerOps(inviter, mesh.self, all.length)).toBe(false);
  const tasks = new Tasks(log);
  const disk = Promise.withResolvers<void>();
  let taken = 0;
  takeOffers({
    mesh,
    tasks,
    log,
    closing: signal,
    held: () => ({}),
    take(_from, ops) {
      taken += ops.length;
      return disk.promise;
    },
  });
  for (const member of [inviter, other]) expect(await offerOps(member, mesh.self, all.length)).toBe(true);
  disk.resolve();
  await tasks.settled();
  expect(taken).toBe(all.length);
});

test.each<[string, number, Partial<Op>, string]>([
  ['a changed op', 6, { body: {} }, 'not signed'],
  ['a last op without a signature', 9, { sig: new Uint8Array(64) }, 'not signed'],
  ['an admission without a signature', 2, { sig: new Uint8Array(64) }, 'not signed'],
  ['a gap', 9, { seq: 10 }, 'without op 9'],
  ['an op of another cluster', 9, { cluster: 'a'.repeat(26) as Op['cluster'] }, 'another cluster'],
])('rejects a batch with %s', (_name, seq, change, message) => {
  const ops = all
    .filter(({ op }) => op.author === founder && op.seq < 10)
    .map(({ op }) => decodeOp(encodeOp(op.seq === seq ? { ...op, ...change } : op)));
  expect(() => checkCopied({}, ops, cluster)).toThrow(message);
});

test('reads packs that arrive byte by byte, and rejects truncated or oversized ones', async () => {
  const batches = [[Uint8Array.of(1), Uint8Array.of(2)], [Uint8Array.of(3)]];
  const bytes = [...(await buffer(writePacks(Readable.from(batches))))];
  const read = (some: number[]) =>
    Array.fromAsync(readPacks(Readable.from(some.map((byte) => Buffer.of(byte)))));
  expect(await read(bytes)).toEqual(batches);
  await expect(read(bytes.slice(0, -1))).rejects.toThrow('ended inside');
  await expect(read([1, 0, 0, 0])).rejects.toThrow('exceeds');
});

test('waits for ops that are still on their way to the store', async () => {
  await using disk = await openStore(join(root.path, 'slow'), log);
  const { op, bytes } = all[0]!;
  const drained = disk.putRecord('earlier', 1).then(() => disk.append(all.slice(0, 1)));
  const ops = onceStored({ drained }, disk).range(op.author, op.epoch, op.seq, op.seq);
  expect(await Array.fromAsync(ops)).toEqual([bytes]);
});
