/* Backups store a hole as zeros. These turn zeros into holes again. */
import type { FileHandle } from 'node:fs/promises';

type Run = { readonly start: number; readonly end: number; readonly isHole: boolean };

const BLOCK_BYTES = 4_096;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** Fills a new file, and leaves a hole for each block of zeros. */
export async function writeWithHoles(file: FileHandle, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  let [offset, written] = [0, 0];
  for await (const chunk of chunks) {
    for (const { start, end, isHole } of runsOf(chunk, offset)) {
      if (isHole) continue;
      for (let at = start; at < end;) at += (await file.write(chunk, at, end - at, offset + at)).bytesWritten;
      written = offset + end;
    }
    offset += chunk.length;
  }
  if (written < offset) await file.truncate(offset);
}

/** Divides a chunk at the file's block boundaries. */
export function* runsOf(chunk: Uint8Array, offset: number): Generator<Run> {
  let [start, wasHole] = [0, false];
  for (let at = 0; at < chunk.length;) {
    const end = Math.min(chunk.length, at + BLOCK_BYTES - ((offset + at) % BLOCK_BYTES));
    const isHole = chunk[at] === 0 && ZEROS.compare(chunk, at, end, 0, end - at) === 0;
    if (isHole !== wasHole && at > start) {
      yield { start, end: at, isHole: wasHole };
      start = at;
    }
    [at, wasHole] = [end, isHole];
  }
  if (start < chunk.length) yield { start, end: chunk.length, isHole: wasHole };
}
