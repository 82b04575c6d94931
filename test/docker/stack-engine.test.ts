// @module-tag docker
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { createZstdDecompress, zstdCompressSync } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { afterAll, expect, test } from 'vitest';
import { findEngine } from '../../agent/lib/docker/engine.ts';
import { findStackEngine, type StackEngine } from '../../agent/lib/docker/stack-engine.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const NAME = `kith/test-stack:${randomUUID()}`;
const BLOB = 'c'.repeat(64);

async function mustConnect(): Promise<StackEngine> {
  const engine = await findStackEngine();
  if (engine === null) throw new Error('No Docker Engine is available');
  return engine;
}

afterAll(async () => {
  const docker = await findEngine();
  await docker
    ?.getImage(NAME)
    .remove({ force: true })
    .catch(() => undefined);
});

test('imports a root file system as an image labelled with its source blob', async () => {
  await using dir = await tempDir('kith-stack-');
  const tar = pack();
  tar.entry({ name: './etc/motd' }, 'hello');
  tar.finalize();
  const path = join(dir.path, 'stack.tar.zst');
  await writeFile(path, zstdCompressSync(await buffer(tar)));
  const engine = await mustConnect();
  expect(await engine.image(NAME)).toBeNull();
  const percents: number[] = [];
  await engine.import(NAME, BLOB, path, AbortSignal.timeout(60_000), {
    onProgress: (percent) => percents.push(percent),
  });
  expect(percents.at(-1)).toBe(100);
  expect(await engine.image(NAME)).toEqual({ blob: BLOB });
});

test('exports a manually created image so that it can be imported elsewhere', async () => {
  await using dir = await tempDir('kith-stack-');
  const engine = await mustConnect();
  const signal = AbortSignal.timeout(60_000);
  const made = join(dir.path, 'made.tar.zst');
  const shared = await engine.share(
    NAME,
    async (packed) => {
      await writeFile(made, packed);
      return { id: 'd'.repeat(64) };
    },
    signal,
  );
  expect(await engine.image(NAME)).toEqual({ blob: shared.id });
  const motd = async (): Promise<string> => {
    for await (const entry of createReadStream(made).pipe(createZstdDecompress()).pipe(extract())) {
      if (entry.header.name.endsWith('etc/motd')) return text(entry);
      entry.resume();
    }
    return '';
  };
  expect(await motd()).toBe('hello');
  await engine.import(NAME, BLOB, made, signal);
  expect(await engine.image(NAME)).toEqual({ blob: BLOB });
});

test('importing a damaged file fails and leaves no image', async () => {
  await using dir = await tempDir('kith-stack-');
  const path = join(dir.path, 'stack.tar.zst');
  await writeFile(path, zstdCompressSync(Buffer.from('no tar '.repeat(2_000))).subarray(0, -4));
  const engine = await mustConnect();
  const name = `${NAME}-broken`;
  await expect(engine.import(name, BLOB, path, AbortSignal.timeout(60_000))).rejects.toThrow();
  expect(await engine.image(name)).toBeNull();
});

test("pulling from an unreachable registry fails with the Engine's message", async () => {
  const engine = await mustConnect();
  await expect(engine.pull('127.0.0.1:1/nothing:here', AbortSignal.timeout(60_000))).rejects.toThrow(
    '127.0.0.1:1',
  );
});
