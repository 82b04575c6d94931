import { createReadStream } from 'node:fs';
import { Transform, type TransformCallback } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createZstdCompress } from 'node:zlib';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { tarOutput } from '../../lib/archives/folder-tar.ts';
import { PACK_VOLUME, unpackArchive } from '../lib/volume-tar.ts';

/** Packs a folder as `.tar.zst` into the blob store. `onBytes` receives the total bytes read so far. */
export async function packVolume(
  dir: string,
  blobs: Pick<Blobs, 'write'>,
  onBytes: (bytes: number) => void,
): Promise<{ readonly id: BlobId; readonly bytes: number }> {
  return await storeTar(tarOutput(dir, [...PACK_VOLUME, '.']), blobs, onBytes);
}

/** Like `packVolume`, for a tar archive that a running server makes of its own volume. */
export async function storeTar(
  tar: AsyncIterable<Uint8Array>,
  blobs: Pick<Blobs, 'write'>,
  onBytes: (bytes: number) => void,
): Promise<{ readonly id: BlobId; readonly bytes: number }> {
  const packed = createZstdCompress();
  try {
    const [blob] = await Promise.all([blobs.write(packed), pipeline(tar, new Counter(onBytes), packed)]);
    return blob;
  } finally {
    // Disposal would throw the server's error again, and hide it in a SuppressedError.
    packed.destroy();
  }
}

/** Like `unpackArchive`, for a file. */
export function unpackVolume(path: string, dir: string, onBytes: (bytes: number) => void): Promise<void> {
  // Opened only when it is read, so that a failure has a listener.
  const file = async function* (): AsyncGenerator<Buffer> {
    yield* createReadStream(path);
  };
  return unpackArchive(file(), dir, onBytes);
}

class Counter extends Transform {
  #bytes = 0;
  readonly #onBytes: (bytes: number) => void;

  constructor(onBytes: (bytes: number) => void) {
    super();
    this.#onBytes = onBytes;
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    this.#bytes += chunk.length;
    try {
      this.#onBytes(this.#bytes);
    } catch (error) {
      return done(error as Error);
    }
    done(null, chunk);
  }
}
