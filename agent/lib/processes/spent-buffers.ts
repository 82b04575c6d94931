/*
 * Bulk data passes through buffers that live for a moment. Their memory is outside V8's heap, so they hardly fill the young
 * generation, and V8 lets them pile up until it collects the whole heap. That costs more than the transfer itself.
 * Collecting only the young generation takes about a millisecond and frees the same buffers.
 */
import { collectGarbage } from './collect-garbage.ts';

/** Well above the bytes in flight, because a buffer that survives two collections moves to the old generation. */
const COLLECT_BYTES = 8 * 1024 ** 2;

let spentBytes = 0;

/** Reports bytes that have passed through short-lived buffers, and frees those buffers from time to time. */
export function noteSpentBuffers(bytes: number): void {
  spentBytes += bytes;
  if (spentBytes < COLLECT_BYTES) return;
  spentBytes = 0;
  collectGarbage({ type: 'minor' });
}

/** Passes chunks on, and reports them as spent. */
export async function* spending(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    noteSpentBuffers(chunk.length);
    yield chunk;
  }
}

/** Frees a buffer at once, without any collection. Only for its sole owner, since all views of it become empty. */
export function freeBuffer({ buffer }: Buffer): void {
  // Small buffers share a pool.
  if (buffer instanceof ArrayBuffer && buffer.byteLength > 2 * Buffer.poolSize) buffer.transfer(0);
}
