import { BLOCK_BYTES, sizeIn, USTAR, writeHeader } from '../../lib/tar-header.ts';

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
        // GNU tar needs its own format for a dyno's large uid, but only ustar has a prefix.
        yield hasFirstEnded ? piece : writeHeader(piece, { magic: USTAR, prefix: folder });
      }
    }
  }
}
