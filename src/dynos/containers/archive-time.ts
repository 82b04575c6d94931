/*
 * A slug states the time of all its files once, in a global pax header, which GNU tar applies as it unpacks. The files'
 * own headers then stay the same from build to build, so a site need not download them again.
 */
import type { Header } from 'tar-stream';
import { BLOCK_BYTES, octal, USTAR, writeHeader } from '../../lib/tar-header.ts';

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
  writeHeader(blocks, {
    name: 'pax_header',
    mode: '0000644',
    size: octal(record.length),
    type,
    magic: USTAR,
  });
  blocks.write(record, BLOCK_BYTES);
  return blocks;
}
