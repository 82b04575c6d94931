import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { TarMeter } from '../../../src/lib/images/tar-meter.ts';

/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNK_BYTES = 512 * 1024;
const KNOWN_MAX = 500;

export type TarSize = { readonly packedBytes: number; readonly tarBytes: number; readonly diskBytes: number };

/** Work that waits for room asks again each minute. */
const known = new Map<string, TarSize>();

/** Reads a blob that is a `.tar.zst` to its end. The ledger has only its packed size, which says little. */
export async function measureTar(path: string, signal?: AbortSignal): Promise<TarSize> {
  // A damaged blob is replaced under the same name.
  const { size: bytes, mtimeMs } = await stat(path);
  const key = `${bytes} ${mtimeMs} ${path}`;
  const found = known.get(key);
  if (found !== undefined) return found;
  const meter = new TarMeter();
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES, signal });
  await pipeline(
    file,
    createZstdDecompress({ chunkSize: CHUNK_BYTES }),
    async (tar: AsyncIterable<Buffer>) => {
      for await (const chunk of tar) meter.add(chunk);
    },
  );
  const size = { packedBytes: bytes, tarBytes: meter.tarBytes, diskBytes: meter.diskBytes };
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(key, size);
  return size;
}
