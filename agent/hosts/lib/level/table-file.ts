/* A table holds data blocks, a filter, a block that names the filter, an index of the data blocks, and a footer. */
import { ByteReader } from './byte-reader.ts';
import { correct, flipUntil } from './crc32c.ts';

const FOOTER_BYTES = 48;
const MAGIC = 0xdb47_7524_8b80_fb57n;
/** After each block: one byte for its compression, and the checksum. */
const TRAILER_BYTES = 5;
const SNAPPY = 1;
const UNKNOWN_COMPRESSION = 0xff;

/** Includes the trailer. */
type Block = { readonly start: number; readonly end: number };

/**
 * Corrects flipped bits in place. A block with worse damage gets an unknown compression, so that LevelDB skips it
 * instead of parsing it.
 */
export function mendTable(file: Buffer): 'whole' | 'partial' | 'unreadable' {
  if (readFooter(file) === null) flipUntil(file.subarray(-FOOTER_BYTES), () => readFooter(file) !== null);
  const footer = readFooter(file);
  if (footer === null || !mendBlock(file, footer.index)) return 'unreadable';
  const data = readIndex(file, footer.index);
  // LevelDB does without a filter that it cannot read.
  const filter = { start: data.at(-1)?.end ?? 0, end: footer.meta.start };
  for (const block of [filter, footer.meta]) if (block.end > block.start) mendBlock(file, block);
  return data.map((block) => mendBlock(file, block)).includes(false) ? 'partial' : 'whole';
}

function mendBlock(file: Buffer, { start, end }: Block): boolean {
  if (correct({ data: file.subarray(start, end - 4), sum: file.subarray(end - 4, end) })) return true;
  file[end - TRAILER_BYTES] = UNKNOWN_COMPRESSION;
  return false;
}

/** The footer has no checksum, but its two blocks must lie right before it. */
function readFooter(file: Buffer): { readonly meta: Block; readonly index: Block } | null {
  if (file.length < FOOTER_BYTES || file.readBigUInt64LE(file.length - 8) !== MAGIC) return null;
  const reader = new ByteReader(file.subarray(-FOOTER_BYTES));
  const [meta, index] = [readHandle(reader), readHandle(reader)];
  return meta.end === index.start && index.end === file.length - FOOTER_BYTES ? { meta, index } : null;
}

function readHandle(reader: ByteReader): Block {
  const start = reader.varint();
  return { start, end: start + reader.varint() + TRAILER_BYTES };
}

function readIndex(file: Buffer, { start, end }: Block): readonly Block[] {
  const stored = file.subarray(start, end - TRAILER_BYTES);
  const index = file[end - TRAILER_BYTES] === SNAPPY ? uncompress(stored) : stored;
  const restarts = index.readUInt32LE(index.length - 4);
  const reader = new ByteReader(index.subarray(0, -4 * (restarts + 1)));
  const blocks: Block[] = [];
  while (reader.hasMore) {
    // The lengths of the key's shared part, its own part, and the value.
    const [, keyBytes] = [reader.varint(), reader.varint(), reader.varint()];
    reader.bytes(keyBytes);
    blocks.push(readHandle(reader));
  }
  return blocks;
}

/** Snappy: each element is a literal, or repeats earlier output. */
function uncompress(bytes: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const out = Buffer.alloc(reader.varint());
  for (let at = 0; reader.hasMore;) {
    const tag = reader.fixed(1);
    const [kind, size] = [tag & 3, tag >> 2];
    if (kind === 0) {
      at += reader.bytes(1 + (size < 60 ? size : reader.fixed(size - 59))).copy(out, at);
      continue;
    }
    const end = at + (kind === 1 ? 4 + (size & 7) : 1 + size);
    const back = kind === 1 ? (size >> 3) * 256 + reader.fixed(1) : reader.fixed(kind === 2 ? 2 : 4);
    for (; at < end; at += 1) out[at] = out.readUInt8(at - back);
  }
  return out;
}
