import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { createZstdDecompress } from 'node:zlib';

/** Options for zlib streams. Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
export const LARGE_CHUNKS = { chunkSize: 256 * 1024 } as const;

/** Streams the content of a `.zst` file. The stream also reports read errors. */
export function readZstd(path: string): Readable {
  const file = createReadStream(path, { highWaterMark: LARGE_CHUNKS.chunkSize });
  return pipeline(file, createZstdDecompress(LARGE_CHUNKS), () => undefined);
}
