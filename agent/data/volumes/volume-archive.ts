import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createZstdCompress } from 'node:zlib';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs, Pacing } from '../../../src/interfaces/blobs.ts';
import { tarOutput } from '../../lib/archives/folder-tar.ts';
import { PACK_VOLUME, unpackArchive } from '../lib/volume-tar.ts';

export function volumeTar(dir: string): AsyncIterable<Uint8Array> {
  return tarOutput(dir, [...PACK_VOLUME, '.']);
}

/** Puts a volume's tar into the blob store as `.tar.zst`. `onBytes` receives the total bytes read so far. */
export async function storeTar(
  tar: AsyncIterable<Uint8Array>,
  blobs: Pick<Blobs, 'write'>,
  onBytes: (bytes: number) => void,
  pacing?: Pacing,
): Promise<{ readonly id: BlobId; readonly bytes: number }> {
  async function* counted(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of tar) {
      bytes += chunk.length;
      onBytes(bytes);
      yield chunk;
    }
  }
  const packed = createZstdCompress();
  try {
    const [blob] = await Promise.all([blobs.write(packed, pacing), pipeline(counted(), packed)]);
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
