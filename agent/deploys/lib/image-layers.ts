import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { replaceFile } from '../../../outside/replace.ts';
import type { BlobId } from '../../../src/ids.ts';
import { shortDigest } from '../../../src/lib/names/image-name.ts';
import { Expansion } from '../../../src/deploys/images/expansion.ts';
import { unusableImage } from '../../../src/lib/images/manifest.ts';
import { TarMeter } from '../../../src/lib/images/tar-meter.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { splitAtFrames, ZSTD_MAGIC } from '../../lib/archives/zstd-frames.ts';
import { LARGE_CHUNKS } from '../../lib/archives/zstd-files.ts';

export type Part = { readonly id: BlobId; readonly bytes: number };

const MAGIC_BYTES = 4;
const GZIP_MAGIC = 0x1f8b;
/** The starts, in hexadecimal, by which Docker detects gzip, bzip2, xz, zstd and zstd's skippable frames. */
const COMPRESSED = /^(?:1f8b08|425a68|fd377a585a00|28b52ffd|5.2a4d18)/;
const COMPRESSED_BYTES_MAX = 6;

/**
 * Stores a plain, gzip or zstd layer as zstd. Stores nothing unless its tar has the digest `diff`.
 * @param expansion of the layer's image
 */
export async function storeLayer(
  layer: AsyncIterable<Buffer>,
  diff: string,
  blobs: Pick<Blobs, 'write'>,
  expansion = new Expansion([diff]),
): Promise<Part> {
  const packed = createZstdCompress(LARGE_CHUNKS);
  const meter = new TarMeter();
  let packedBytes = 0;
  const note = (): void => expansion.note(diff, { packedBytes, diskBytes: meter.diskBytes });
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const chunk of packed as AsyncIterable<Buffer>) {
      packedBytes += chunk.length;
      yield chunk;
    }
    note();
  }
  // The write throws the same error, or its own.
  pipeline(verified(unpacked(layer), diff, meter, note), packed).catch(() => undefined);
  try {
    return await blobs.write(Readable.from(counted(), { objectMode: false }));
  } catch (error) {
    const isDamaged = /^(?:Z_|ZSTD_)/.test(String((error as NodeJS.ErrnoException).code));
    throw isDamaged ? unusableImage(`its layer ${shortDigest(diff)} is damaged`) : error;
  } finally {
    // Ends the download if the write gave up before it read anything.
    packed.destroy();
  }
}

/** Whether a stored blob is a layer whose tar has the digest `diff`, within the limits of `expansion`. */
export async function isLayer(
  path: string,
  diff: string,
  expansion: Expansion,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const file = createReadStream(path);
    const meter = new TarMeter();
    const note = (): void =>
      expansion.note(diff, { packedBytes: file.bytesRead, diskBytes: meter.diskBytes });
    const read = async (tar: AsyncIterable<Buffer>): Promise<void> => {
      for await (const _ of verified(tar, diff, meter, note));
    };
    await pipeline(file, createZstdDecompress(LARGE_CHUNKS), read, { signal });
    return true;
  } catch {
    signal.throwIfAborted();
    // Forget the size of the wrong blob.
    expansion.note(diff, { packedBytes: 0, diskBytes: 0 });
    return false;
  }
}

/** @param onMeasured called after each chunk; it may throw to stop */
async function* verified(
  tar: AsyncIterable<Buffer>,
  diff: string,
  meter: TarMeter,
  onMeasured: () => void,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  let start = '';
  for await (const chunk of tar) {
    if (meter.tarBytes < COMPRESSED_BYTES_MAX) start += chunk.toString('hex', 0, COMPRESSED_BYTES_MAX);
    // Docker would unpack all of it, past every limit, and only then reject its digest.
    if (COMPRESSED.test(start))
      throw unusableImage(`its layer ${shortDigest(diff)} is compressed twice, or in an unsupported format`);
    meter.add(chunk);
    onMeasured();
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
  const decompress = isGzip ? createGunzip(LARGE_CHUNKS) : createZstdDecompress(LARGE_CHUNKS);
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
  await replaceFile(path, JSON.stringify(Object.fromEntries(known)), { draft: `${path}.${randomUUID()}` });
}
