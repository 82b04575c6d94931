/*
 * A slug states the time of all its files once, in a global pax header, which GNU tar applies as it unpacks. The files'
 * own headers then stay the same from build to build, so a site need not download them again.
 */
import type { Header } from 'tar-stream';

const BLOCK_BYTES = 512;
const FIELD_AT = { mode: 100, size: 124, checksum: 148, type: 156, magic: 257 } as const;

/** The blocks to put in front of a tar. tar-stream hides global headers, so the first entry repeats the time. */
export function timeHeaders(ms: number): Buffer {
  const field = ` mtime=${Math.floor(ms / 1_000)}\n`;
  // A record starts with its own length, which here has two digits.
  const record = `${field.length + 2}${field}`;
  return Buffer.concat([paxBlocks('g', record), paxBlocks('x', record)]);
}

/** Reads the time from an archive's first entry. Shared layers and slugs from before format 18 have none. */
export function archiveTime({ pax }: Header): Date | null {
  const seconds = typeof pax === 'object' && pax !== null && 'mtime' in pax ? Number(pax.mtime) : NaN;
  return Number.isFinite(seconds) ? new Date(seconds * 1_000) : null;
}

function paxBlocks(type: 'g' | 'x', record: string): Buffer {
  const blocks = Buffer.alloc(2 * BLOCK_BYTES);
  blocks.write('pax_header');
  blocks.write('0000644', FIELD_AT.mode);
  blocks.write(record.length.toString(8).padStart(11, '0'), FIELD_AT.size);
  blocks.write(' '.repeat(8), FIELD_AT.checksum);
  blocks.write(type, FIELD_AT.type);
  blocks.write('ustar\u000000', FIELD_AT.magic);
  const checksum = blocks.reduce((sum, byte) => sum + byte, 0);
  blocks.write(`${checksum.toString(8).padStart(6, '0')}\0`, FIELD_AT.checksum);
  blocks.write(record, BLOCK_BYTES);
  return blocks;
}
