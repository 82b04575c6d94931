/*
 * Memory for bytes that wait to be written. A fast transfer would allocate hundreds of MiB per second, which makes V8
 * collect all garbage many times. So large copies reuse their memory. A spare that is never given back is ordinary
 * garbage, so a slow client cannot use them up.
 */

/** Smaller copies cause little garbage collection. */
export const SPARE_BYTES_MIN = 16 * 1024;
const FREE_BYTES_MAX = 8 * 1024 * 1024;
/** All free spares are dropped this often, so that an idle router has none. */
const KEEP_MS = 5_000;

/** By size, which is a power of two. */
const free = new Map<number, ArrayBufferLike[]>();
const lent = new WeakSet<ArrayBufferLike>();
const state = { freeBytes: 0, isDropDue: false };

/** Returns the pieces as one copy. */
export function copyToSpare(pieces: readonly Buffer[]): Buffer {
  let bytes = 0;
  for (const { length } of pieces) bytes += length;
  if (bytes < SPARE_BYTES_MIN) return Buffer.concat(pieces, bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const reused = free.get(size)?.pop();
  if (reused !== undefined) state.freeBytes -= size;
  const copy = Buffer.from(reused ?? Buffer.allocUnsafeSlow(size).buffer, 0, bytes);
  lent.add(copy.buffer);
  let at = 0;
  for (const piece of pieces) at += piece.copy(copy, at);
  return copy;
}

/** Call only when nothing can read `copy` any more. The next copy may be another visitor's. */
export function giveBack({ buffer }: Buffer): void {
  const size = buffer.byteLength;
  if (!lent.delete(buffer) || state.freeBytes + size > FREE_BYTES_MAX) return;
  state.freeBytes += size;
  const same = free.get(size) ?? [];
  same.push(buffer);
  free.set(size, same);
  if (!state.isDropDue) setTimeout(dropAll, KEEP_MS).unref();
  state.isDropDue = true;
}

function dropAll(): void {
  free.clear();
  state.freeBytes = 0;
  state.isDropDue = false;
}
