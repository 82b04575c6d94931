import { type Change, CHUNK_BYTES } from './changes.ts';
import type { FileIndex } from './file-index.ts';

const BLOCK_BYTES = 4096;

type Use = { size: number; chunks: number; exists: boolean };

/** Estimates how many more bytes of the disk a mirror takes after these changes. Negative if it shrinks. */
export function growthOf(changes: Iterable<Change>, index: FileIndex): number {
  const uses = new Map<number, Use>();
  let bytes = 0;
  for (const change of changes) {
    const use = uses.get(change.id) ?? useOf(change.id, index);
    uses.set(change.id, use);
    bytes -= bytesOf(use);
    if (change.tag === 'create' || change.tag === 'forget') use.exists = change.tag === 'create';
    if (change.tag === 'size') use.size = change.size;
    if (change.tag === 'chunk' && index.sums(change.id, change.chunk) === undefined) use.chunks += 1;
    bytes += bytesOf(use);
  }
  return bytes;
}

function useOf(id: number, index: FileIndex): Use {
  const node = index.node(id);
  return { size: node?.size ?? 0, chunks: index.chunkCount(id), exists: node !== undefined };
}

/** The holes of a sparse file have no chunks. */
function bytesOf({ size, chunks, exists }: Use): number {
  return exists ? Math.max(BLOCK_BYTES, Math.min(size, chunks * CHUNK_BYTES)) : 0;
}
