/*
 * A chunk's sums are a Poly1305 tag of the whole chunk, then a hash of each block. The tag is several times faster
 * than SHA-256, which matters during a freeze. Dynos see neither key nor tags, so they cannot aim for a collision.
 */
import { createCipheriv, hash, type KeyObject } from 'node:crypto';
import { readSync } from 'node:fs';
import { nextData } from '../../lib/volume-files/handles.ts';
import { CHUNK_BYTES, type Emit } from './changes.ts';
import type { FileIndex } from './file-index.ts';

export type Comparison = { readonly index: FileIndex; readonly key: KeyObject; readonly emit: Emit };
/** Whether a chunk is known to differ from what was written. */
export type RotTest = (chunk: number, data: Buffer) => boolean;

/** One byte, which no data fits. Both sides then report the chunk as damaged. */
const UNKNOWN_SUMS = 'AA==';
export const BLOCK_BYTES = 4096;
const TAG_BYTES = 16;
const HASH_BYTES = 12;
const PAGE_BYTES_MIN = 512;
const NONCE = Buffer.alloc(12);
const ZEROS = Buffer.alloc(CHUNK_BYTES);
const scratch = Buffer.allocUnsafe(CHUNK_BYTES);

/** Emits what differs between an open file and the index. Returns false if the file is shorter than `size`. */
export function* compareChunks(
  { index, key, emit }: Comparison,
  id: number,
  fd: number,
  size: number,
  isRotten?: RotTest,
): Generator<void, boolean> {
  const count = Math.ceil(size / CHUNK_BYTES);
  for (let chunk = 0; chunk < count;) {
    const offset = chunk * CHUNK_BYTES;
    const data = scratch.subarray(0, Math.min(CHUNK_BYTES, size - offset));
    if (readSync(fd, data, 0, data.length, offset) < data.length) return false;
    let next = chunk + 1;
    if (isRotten?.(chunk, data) === true) {
      const overwrites = (index.sums(id, chunk)?.length ?? 0) >= TAG_BYTES;
      emit(
        {
          tag: 'chunk',
          id,
          chunk,
          sums: UNKNOWN_SUMS,
          runs: [[0, data.length]],
          ...(overwrites && { isUnclear: true }),
        },
        [data],
      );
    } else if (isZero(data)) {
      next = Math.min(count, Math.max(next, Math.floor((nextData(fd, offset) ?? Infinity) / CHUNK_BYTES)));
      if (index.hasChunks(id, chunk, next)) emit({ tag: 'hole', id, from: chunk, to: next });
    } else {
      const [old, tag] = [index.sums(id, chunk), tagOf(key, data)];
      if (old === undefined || !tag.equals(old.subarray(0, TAG_BYTES))) {
        // Photos never change, so only files that have changed or may consist of pages pay for block hashes.
        const isHashed = size > BLOCK_BYTES && (old !== undefined || size % PAGE_BYTES_MIN === 0);
        const { hashes, runs } = compareBlocks(data, old, isHashed);
        const sums = Buffer.concat([tag, ...hashes]).toString('base64');
        emit(
          { tag: 'chunk', id, chunk, sums, runs },
          runs.map(([start, end]) => data.subarray(start, end)),
        );
      }
    }
    chunk = next;
    yield;
  }
  return true;
}

function compareBlocks(
  data: Buffer,
  old: Uint8Array | undefined,
  isHashed: boolean,
): { readonly hashes: Buffer[]; readonly runs: [number, number][] } {
  const hashes: Buffer[] = [];
  const runs: [number, number][] = [];
  for (let start = 0, at = TAG_BYTES; start < data.length; start += BLOCK_BYTES, at += HASH_BYTES) {
    const block = data.subarray(start, start + BLOCK_BYTES);
    if (isHashed) hashes.push(hashOf(block));
    if (old === undefined ? isZero(block) : hashes.at(-1)?.equals(old.subarray(at, at + HASH_BYTES)))
      continue;
    const last = runs.at(-1);
    if (last?.[1] === start) last[1] += block.length;
    else runs.push([start, start + block.length]);
  }
  return { hashes, runs };
}

export function fitsSums(key: KeyObject, data: Buffer, sums: Uint8Array | undefined): boolean {
  if (sums === undefined) return data.length === 0 || isZero(data);
  return tagOf(key, data).equals(sums.subarray(0, TAG_BYTES));
}

/** Takes from `theirs` only the blocks that are wrong in `own`. The others may have changed there, or be damaged too. */
export function pieceTogether(own: Buffer | null, theirs: Buffer, sums: Uint8Array | undefined): Buffer {
  if (own === null || sums === undefined) return theirs;
  const blocks: Buffer[] = [];
  for (let start = 0, at = TAG_BYTES; start < own.length; start += BLOCK_BYTES, at += HASH_BYTES) {
    const isRight = hashOf(own.subarray(start, start + BLOCK_BYTES)).equals(
      sums.subarray(at, at + HASH_BYTES),
    );
    blocks.push((isRight ? own : theirs).subarray(start, start + BLOCK_BYTES));
  }
  return Buffer.concat(blocks);
}

function hashOf(block: Buffer): Buffer {
  return hash('sha256', block, 'buffer').subarray(0, HASH_BYTES);
}

export function tagOf(key: KeyObject, data: Buffer): Buffer {
  const cipher = createCipheriv('chacha20-poly1305', key, NONCE, { authTagLength: TAG_BYTES });
  cipher.setAAD(data, { plaintextLength: 0 }).final();
  return cipher.getAuthTag();
}

function isZero(data: Buffer): boolean {
  return data[0] === 0 && ZEROS.compare(data, 0, data.length, 0, data.length) === 0;
}
