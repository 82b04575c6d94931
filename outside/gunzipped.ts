import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

/** Yields the stream's bytes, decompressed if they start with gzip's magic number. The caller destroys the source. */
export async function gunzipped(source: Readable): Promise<AsyncIterable<Uint8Array>> {
  const chunks = source[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
  let head = Buffer.alloc(0);
  while (head.length < 2) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const all = (async function* (): AsyncGenerator<Uint8Array> {
    if (head.length > 0) yield head;
    for (let item = await chunks.next(); item.done !== true; item = await chunks.next()) yield item.value;
  })();
  if (head[0] !== 0x1f || head[1] !== 0x8b) return all;
  // The reader gets the error.
  return pipeline(all, createGunzip(), () => undefined);
}
