import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { asError } from '../../../src/errors.ts';
import { whenDrained } from '../../lib/waiting/when-drained.ts';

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
  const gunzip = createGunzip();
  void (async () => {
    try {
      for await (const chunk of all) {
        if (!gunzip.write(chunk)) await new Promise<void>((resolve) => whenDrained(gunzip, resolve));
        if (gunzip.destroyed) return;
      }
      gunzip.end();
    } catch (error) {
      gunzip.destroy(asError(error));
    }
  })();
  return gunzip as AsyncIterable<Uint8Array>;
}
