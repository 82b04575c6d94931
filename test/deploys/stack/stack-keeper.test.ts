import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { StackKeeper } from '../../../agent/deploys/stack/stack-keeper.ts';
import type { BlobId } from '../../../src/ids.ts';
import { STACK_IMAGE } from '../../../src/api/stack.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { clusterWithApp, type TestPeer } from '../../ledger/builders.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryEngine } from './memory-engine.ts';

const log = pino({ level: 'silent' });

function peerWithStack(blob: BlobId): TestPeer {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  peer.run({ type: 'stack.set', name: STACK_IMAGE, arch: 'x64', blob, bytes: 5 });
  return peer;
}

test("imports the ledger's stack once and notifies the agent", async () => {
  await using dir = await tempDir('kith-stack-');
  const blobs = new FileBlobs(join(dir.path));
  const { id } = await blobs.write(Readable.from(['stack']));
  const engine = new MemoryEngine();
  const connect = async () => engine;
  await using keeper = new StackKeeper({
    image: STACK_IMAGE,
    arch: 'x64',
    blobs,
    holders: () => [],
    log,
    connect,
  });
  const { view } = peerWithStack(id);
  expect(keeper.obtainable(view)).toBe(id);
  engine.refusal = new Error('no space left');
  await expect(keeper.install(id)).rejects.toThrow('no space left');
  engine.refusal = null;
  expect([await keeper.install(id), await keeper.install(id)]).toEqual([true, false]);
  expect(await keeper.status()).toEqual({ engine: true, image: STACK_IMAGE, present: true, blob: id });
});

test('a first image counts as present only once it is unpacked, and its replacement all the time', async () => {
  await using dir = await tempDir('kith-stack-');
  const blobs = new FileBlobs(dir.path);
  const seen: boolean[] = [];
  const engine = Object.assign(new MemoryEngine(), {
    async import(
      name: string,
      blob: string,
      _path: string,
      _signal: AbortSignal,
      { onProgress }: { onProgress?: (percent: number) => void } = {},
    ) {
      onProgress?.(100);
      engine.images.set(name, { blob });
      seen.push((await keeper.status()).present);
    },
  });
  const connect = async () => engine;
  await using keeper: StackKeeper = new StackKeeper({
    image: STACK_IMAGE,
    arch: 'x64',
    blobs,
    holders: () => [],
    log,
    connect,
  });
  for (const text of ['first', 'patched']) {
    await keeper.install((await blobs.write(Readable.from([text]))).id);
    seen.push((await keeper.status()).present);
  }
  expect(seen).toEqual([false, true, true, true]);
});

test('skips a stack that is already installed or is for another architecture', async () => {
  await using dir = await tempDir('kith-stack-');
  const blobs = new FileBlobs(dir.path);
  const { id } = await blobs.write(Readable.from(['stack']));
  const engine = new MemoryEngine();
  const connect = async () => engine;
  const parts = { image: STACK_IMAGE, blobs, holders: () => [], log, connect };
  await using keeper = new StackKeeper({ ...parts, arch: 'x64' });
  await keeper.prepare({ blob: id });
  expect(engine.images.get(STACK_IMAGE)).toEqual({ blob: id });
  engine.refusal = new Error('unexpected Engine request');
  const { view } = peerWithStack(id);
  expect(await keeper.install(id)).toBe(false);
  await using other = new StackKeeper({ ...parts, arch: 'arm64' });
  expect(other.obtainable(view)).toBeNull();
  expect(engine.images.size).toBe(1);
});
