import { createHash } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import type Docker from 'dockerode';
import { pack } from 'tar-stream';
import { expect, test, vi } from 'vitest';
import { storeImage } from '../../../agent/deploys/builds/images/image-blobs.ts';
import type { BlobId } from '../../../src/ids.ts';

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

/** The output of `docker save` with the containerd image store. */
async function saved(layers: readonly { readonly tar: Buffer; readonly stored: Buffer }[]) {
  const config = Buffer.from(
    JSON.stringify({ rootfs: { diff_ids: layers.map(({ tar }) => `sha256:${sha256(tar)}`) } }),
  );
  const path = (bytes: Buffer): string => `blobs/sha256/${sha256(bytes)}`;
  const archive = pack();
  for (const bytes of [...layers.map(({ stored }) => stored), config])
    archive.entry({ name: path(bytes) }, bytes);
  const manifest = [{ Config: path(config), Layers: layers.map(({ stored }) => path(stored)) }];
  archive.entry({ name: 'manifest.json' }, JSON.stringify(manifest));
  archive.finalize();
  return buffer(archive);
}

test('stores plain and compressed layers in the same format', async () => {
  const tars = ['one', 'two', 'three'].map((text) => Buffer.alloc(10_240, text));
  const [plain, gzipped, zstd] = tars as [Buffer, Buffer, Buffer];
  const archive = await saved([
    { tar: plain, stored: plain },
    { tar: gzipped, stored: gzipSync(gzipped) },
    { tar: zstd, stored: zstdCompressSync(zstd) },
  ]);
  const stored = new Map<BlobId, Buffer>();
  const blobs = {
    has: (id: BlobId) => stored.has(id),
    write: async (source: Readable) => {
      const bytes = await buffer(source);
      const id = sha256(bytes) as BlobId;
      stored.set(id, bytes);
      return { id, bytes: bytes.length };
    },
  };
  const image = { get: async () => Readable.from([archive]) } as unknown as Docker.Image;
  const record = join(mkdtempSync(join(tmpdir(), 'kith-image-')), 'record.json');
  const { layers } = await storeImage(image, blobs, record, new AbortController().signal, () => undefined);
  expect(layers.map(({ id }) => zstdDecompressSync(stored.get(id) ?? Buffer.alloc(0)))).toEqual(tars);
});

test('a slow export keeps printing, so that the build is not stopped for its silence', async () => {
  const every = setInterval;
  using _ = vi.spyOn(globalThis, 'setInterval').mockImplementation((run: () => void) => every(run, 1));
  const { promise, reject } = Promise.withResolvers<never>();
  const image = { get: () => promise } as unknown as Docker.Image;
  const blobs = { has: () => false, write: () => promise };
  const stored = storeImage(image, blobs, '', new AbortController().signal, (line) =>
    reject(new Error(line)),
  );
  await expect(stored).rejects.toThrow('Still storing');
});
