import type { Chunks } from './parts.ts';

/** Cuts a stream into parts of equal size. Reuses one buffer, so a part is valid only until the next is requested. */
export async function* inParts(
  chunks: Chunks | readonly Uint8Array[],
  partBytes: number,
): AsyncGenerator<{ readonly part: Buffer; readonly isLast: boolean }> {
  const part = Buffer.allocUnsafe(partBytes);
  let used = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (used === part.length) {
        yield { part, isLast: false };
        used = 0;
      }
      const piece = chunk.subarray(at, at + part.length - used);
      part.set(piece, used);
      used += piece.length;
      at += piece.length;
    }
  }
  yield { part: part.subarray(0, used), isLast: true };
}
