/* LevelDB's logs and manifests hold one record per write, in fragments that never cross a block's end. */
import { ByteReader } from './byte-reader.ts';
import { correct, flipUntil, isWhole, type Summed } from './crc32c.ts';

const BLOCK_BYTES = 32 * 1024;
/** Checksum (4), length (2) and type (1). The checksum covers type and content. */
const HEADER_BYTES = 7;
const [FULL, FIRST, LAST] = [1, 2, 4];

const [LOG_NUMBER, DELETED_FILE, NEW_FILE] = [2, 6, 7];
/** The fields after each tag of a manifest: `n` is a number, and `s` a string after its length. */
const FIELDS: Readonly<Record<number, string>> = {
  1: 's',
  2: 'n',
  3: 'n',
  4: 'n',
  5: 'ns',
  6: 'nn',
  7: 'nnnss',
  9: 'n',
};

export type MendedLog = {
  readonly records: readonly Buffer[];
  /** A later write follows the damage. Without one, it is a write that a power cut interrupted. */
  readonly hasHole: boolean;
};

/** File numbers. Other tables and earlier logs are leftovers, which may be incomplete. */
export type LiveFiles = { readonly tables: ReadonlySet<number>; readonly firstLog: number };

/** Corrects flipped bits in place. A hole gets an empty header, because LevelDB's repair ignores checksums. */
export function mendLog(file: Buffer): MendedLog {
  const records: Buffer[] = [];
  const parts: Buffer[] = [];
  let hasHole = false;
  for (let at = 0; at + HEADER_BYTES <= file.length;) {
    const data = mendFragment(file, at);
    if (data === null) {
      if (!hasWriteAfter(file, at)) break;
      hasHole = true;
      file.fill(0, at, at + HEADER_BYTES);
    } else {
      parts.push(data.subarray(1));
      if (data[0] === FULL || data[0] === LAST) records.push(Buffer.concat(parts.splice(0)));
    }
    const next = at + HEADER_BYTES - 1 + (data?.length ?? BLOCK_BYTES);
    at = next + HEADER_BYTES > blockEnd(at) ? blockEnd(at) : next;
  }
  return { records, hasHole };
}

export function readManifest(records: readonly Buffer[]): LiveFiles {
  const tables = new Set<number>();
  let firstLog = 0;
  for (const reader = new ByteReader(Buffer.concat(records)); reader.hasMore;) {
    const tag = reader.varint();
    const [first = 0, second = 0] = Array.from(FIELDS[tag] ?? '', (field) =>
      field === 'n' ? reader.varint() : reader.bytes(reader.varint()).length,
    );
    if (tag === LOG_NUMBER) firstLog = first;
    if (tag === DELETED_FILE) tables.delete(second);
    if (tag === NEW_FILE) tables.add(second);
  }
  return { tables, firstLog };
}

function mendFragment(file: Buffer, at: number): Buffer | null {
  const found = fragmentAt(file, at);
  if (found !== null && correct(found)) return found.data;
  const length = file.subarray(at + 4, at + 6);
  return flipUntil(length, () => isWholeAt(file, at)) ? mendFragment(file, at) : null;
}

function hasWriteAfter(file: Buffer, damaged: number): boolean {
  for (let at = damaged + 1; at + HEADER_BYTES <= file.length; at += 1)
    if ((file[at + 6] === FULL || file[at + 6] === FIRST) && isWholeAt(file, at)) return true;
  return false;
}

function isWholeAt(file: Buffer, at: number): boolean {
  const found = fragmentAt(file, at);
  return found !== null && isWhole(found);
}

function fragmentAt(file: Buffer, at: number): Summed | null {
  const end = at + HEADER_BYTES + file.readUInt16LE(at + 4);
  if (end > Math.min(blockEnd(at), file.length)) return null;
  return { sum: file.subarray(at, at + 4), data: file.subarray(at + 6, end) };
}

function blockEnd(at: number): number {
  return at - (at % BLOCK_BYTES) + BLOCK_BYTES;
}
