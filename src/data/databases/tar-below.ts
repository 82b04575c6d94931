export const BLOCK_BYTES = 512;
/** Offsets in a ustar header. */
const [SIZE, CHECKSUM, MAGIC, PREFIX] = [124, 148, 257, 345];

/**
 * Joins two consecutive tar archives, and moves the entries of the first into `folder`. The first must use
 * neither the header's prefix field nor extended headers, like that of `pg_basebackup`.
 */
export async function* tarBelow(
  folder: string,
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let rest: Buffer = Buffer.alloc(0);
  let passBytes = 0;
  let hasFirstEnded = false;
  for await (const chunk of source) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= (passBytes > 0 ? 1 : BLOCK_BYTES)) {
      const piece = rest.subarray(0, passBytes > 0 ? passBytes : BLOCK_BYTES);
      rest = rest.subarray(piece.length);
      if (passBytes > 0) {
        passBytes -= piece.length;
        yield piece;
      } else if (piece[0] === 0) hasFirstEnded = true;
      else {
        passBytes = hasFirstEnded ? Infinity : Math.ceil(sizeIn(piece) / BLOCK_BYTES) * BLOCK_BYTES;
        yield hasFirstEnded ? piece : withPrefix(piece, folder);
      }
    }
  }
}

/** Sizes from 8 GiB on are binary. */
export function sizeIn(header: Buffer): number {
  if (header[SIZE] === 0x80) return header.readUIntBE(SIZE + 6, 6);
  return Number.parseInt(header.toString('latin1', SIZE, SIZE + 12), 8);
}

function withPrefix(header: Buffer, folder: string): Buffer {
  // GNU tar needs its own format for a dyno's large uid, but only ustar has a prefix.
  header.write('ustar\u000000', MAGIC);
  header.write(folder, PREFIX);
  const sum = header.fill(' ', CHECKSUM, CHECKSUM + 8).reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0`, CHECKSUM);
  return header;
}
