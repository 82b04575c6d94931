import { expect, test } from 'vitest';
import { ensureStack, type StackSource } from '../../../agent/deploys/stack/ensure-stack.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { MemoryEngine } from './memory-engine.ts';

const IMAGE = 'kith/stack:bookworm';
const BLOB = 'a'.repeat(64) as BlobId;
const OTHER = 'b'.repeat(64) as BlobId;
const PEER = 'peer' as PeerId;

function cluster(blob: BlobId | null, held: readonly BlobId[], holders: readonly PeerId[] = []): StackSource {
  const here = new Set(held);
  return {
    from: 'cluster',
    blob,
    blobs: {
      has: (id) => here.has(id),
      path: (id) => `/blobs/${id}`,
      async fetch(id) {
        here.add(id);
      },
    },
    holders: () => holders,
  };
}

const ensure = (engine: MemoryEngine, source: StackSource) =>
  ensureStack(engine, IMAGE, source, AbortSignal.timeout(60_000));

test("keeps an image that matches the ledger's blob", async () => {
  const engine = new MemoryEngine();
  engine.images.set(IMAGE, { blob: BLOB });
  engine.refusal = new Error('unexpected Engine request');
  expect(await ensure(engine, cluster(BLOB, []))).toBe('ready');
});

test('imports a local blob, replacing an older image', async () => {
  const engine = new MemoryEngine();
  engine.images.set(IMAGE, { blob: OTHER });
  expect(await ensure(engine, cluster(BLOB, [BLOB]))).toBe('ready');
  expect(engine.images.get(IMAGE)).toEqual({ blob: BLOB });
});

test('fetches the blob from another peer before importing it', async () => {
  const engine = new MemoryEngine();
  expect(await ensure(engine, cluster(BLOB, [], [PEER]))).toBe('ready');
  expect(engine.images.get(IMAGE)).toEqual({ blob: BLOB });
});

test('returns a reason if no peer has the stack', async () => {
  expect(await ensure(new MemoryEngine(), cluster(BLOB, []))).toBe('no live host has the stack');
  expect(await ensure(new MemoryEngine(), cluster(null, []))).toBe(
    `the stack image "${IMAGE}" is not on this host`,
  );
});

test("uses a manually added image until the cluster's stack is available", async () => {
  const engine = new MemoryEngine();
  engine.images.set(IMAGE, { blob: null });
  expect(await ensure(engine, cluster(null, []))).toBe('ready');
  engine.refusal = new Error('no space left on device');
  expect(await ensure(engine, cluster(BLOB, [BLOB]))).toMatch(/not be replaced: no space left/);
  expect(engine.images.get(IMAGE)).toEqual({ blob: null });
});

test("returns the Engine's error if an import or pull fails", async () => {
  const engine = new MemoryEngine();
  engine.refusal = new Error('no space left on device');
  const expected = `the stack image "${IMAGE}" could not be installed: no space left on device`;
  expect(await ensure(engine, cluster(BLOB, [BLOB]))).toBe(expected);
  expect(await ensure(engine, { from: 'registry' })).toBe(expected);
});

test('a registry image is pulled once', async () => {
  const engine = new MemoryEngine();
  expect(await ensure(engine, { from: 'registry' })).toBe('ready');
  expect(await ensure(engine, { from: 'registry' })).toBe('ready');
  expect(engine.pulled).toEqual([IMAGE]);
});
