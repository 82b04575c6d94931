import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdCompress, createZstdDecompress } from 'node:zlib';
import type { BlobId } from '../../../src/ids.ts';
import { shortDigest } from '../../../src/names/image-name.ts';
import { unusableImage } from '../../../src/images/manifest.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { splitAtFrames, ZSTD_MAGIC } from '../archives/zstd-frames.ts';

export type Part = { readonly id: BlobId; readonly bytes: number };

const UNPACKED_GIB_MAX = 64;
const MAGIC_BYTES = 4;
const GZIP_MAGIC = 0x1f8b;
/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNKS = { chunkSize: 256 * 1024 };

/** Stores a plain, gzip or zstd layer as zstd. Stores nothing unless its tar has the digest `diff`. */
export async function storeLayer(
  layer: AsyncIterable<Buffer>,
  diff: string,
  blobs: Pick<Blobs, 'write'>,
): Promise<Part> {
  const packed = createZstdCompress(CHUNKS);
  // The write throws the same error, or its own.
  pipeline(verified(unpacked(layer), diff), packed).catch(() => undefined);
  try {
    return await blobs.write(packed);
  } catch (error) {
    const isDamaged = /^(?:Z_|ZSTD_)/.test(String((error as NodeJS.ErrnoException).code));
    throw isDamaged ? unusableImage(`its layer ${shortDigest(diff)} is damaged`) : error;
  }
}

/** Whether a stored blob is a layer whose tar has the digest `diff`. */
export async function isLayer(path: string, diff: string, signal: AbortSignal): Promise<boolean> {
  try {
    const read = async (tar: AsyncIterable<Buffer>): Promise<void> => {
      for await (const _ of verified(tar, diff));
    };
    await pipeline(createReadStream(path), createZstdDecompress(CHUNKS), read, { signal });
    return true;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}

async function* verified(tar: AsyncIterable<Buffer>, diff: string): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of tar) {
    bytes += chunk.length;
    if (bytes > UNPACKED_GIB_MAX * 1024 ** 3)
      throw unusableImage(`an unpacked layer exceeds ${UNPACKED_GIB_MAX} GiB`);
    hash.update(chunk);
    yield chunk;
  }
  if (`sha256:${hash.digest('hex')}` !== diff)
    throw unusableImage(`its layer ${shortDigest(diff)} does not match its digest`);
}

async function* unpacked(layer: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks = layer[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < MAGIC_BYTES) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const whole = (async function* () {
    yield head;
    yield* { [Symbol.asyncIterator]: () => chunks };
  })();
  const isGzip = head.length >= MAGIC_BYTES && head.readUInt16BE() === GZIP_MAGIC;
  const isZstd = head.length >= MAGIC_BYTES && head.readUInt32LE() === ZSTD_MAGIC;
  if (!isGzip && !isZstd) {
    yield* whole;
    return;
  }
  const decompress = isGzip ? createGunzip(CHUNKS) : createZstdDecompress(CHUNKS);
  const fed = pipeline(isGzip ? whole : splitAtFrames(whole), decompress);
  // The loop below throws the same error.
  fed.catch(() => undefined);
  for await (const chunk of decompress) yield chunk as Buffer;
  await fed;
}

/** The stored layers by the digest of their tar. A missing or corrupt record only means storing them again. */
export async function readLayerRecord(path: string, blobs: Pick<Blobs, 'has'>): Promise<Map<string, Part>> {
  try {
    const all = Object.entries(JSON.parse(await readFile(path, 'utf8')) as Record<string, Part>);
    return new Map(all.filter(([, { id }]) => blobs.has(id)));
  } catch {
    return new Map();
  }
}

export async function writeLayerRecord(path: string, known: ReadonlyMap<string, Part>): Promise<void> {
  const draft = `${path}.${randomUUID()}`;
  try {
    await writeFile(draft, JSON.stringify(Object.fromEntries(known)), { mode: 0o600 });
    await rename(draft, path);
  } finally {
    await rm(draft, { force: true });
  }
}
