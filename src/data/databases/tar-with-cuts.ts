import { BLOCK_BYTES, FIELD_AT, octal, sizeIn, USTAR, writeHeader } from '../../lib/tar-header.ts';

/** restic's smallest chunk. */
const CHUNK_BYTES = 512 * 1024;
/** Smaller files are not worth a filler. */
const LARGE_BYTES = 2 * 1024 ** 2;
/** Files, symbolic links and folders. */
const PLAIN_TYPES = '025';

/**
 * Makes restic begin a chunk at each large file of a tar. restic cuts at the first run of zeros after its smallest chunk,
 * and most pages of PostgreSQL have one. So if one file grew, all later cuts would move, and all data would be sent again.
 * A filler without zeros, which tar reads as a comment, brings the cuts back in step.
 */
export async function* tarWithCuts(tar: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const filler = comment();
  let rest: Buffer = Buffer.alloc(0);
  let passBytes = 0;
  for await (const chunk of tar) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= (passBytes > 0 ? 1 : BLOCK_BYTES)) {
      const piece = rest.subarray(0, passBytes > 0 ? passBytes : BLOCK_BYTES);
      rest = rest.subarray(piece.length);
      if (passBytes > 0) passBytes -= piece.length;
      // An extended header can override sizes. `pg_basebackup` writes none.
      else if (!PLAIN_TYPES.includes(piece.toString('latin1', FIELD_AT.type, FIELD_AT.type + 1)))
        passBytes = Infinity;
      else {
        passBytes = Math.ceil(sizeIn(piece) / BLOCK_BYTES) * BLOCK_BYTES;
        if (passBytes >= LARGE_BYTES) yield filler;
      }
      yield piece;
    }
  }
  if (rest.length > 0) yield rest;
}

/** An extended header, whose last block ends in zeros. */
function comment(): Buffer {
  const bytes = CHUNK_BYTES + BLOCK_BYTES / 2;
  const entry = Buffer.alloc(CHUNK_BYTES + 2 * BLOCK_BYTES);
  const zero = octal(0, 7);
  const zeros = { mode: zero, uid: zero, gid: zero, time: zero };
  writeHeader(entry, { name: 'PaxHeader', ...zeros, size: octal(bytes), type: 'x', magic: USTAR });
  entry.write(`${`${bytes} comment=`.padEnd(bytes - 1, '-')}\n`, BLOCK_BYTES);
  return entry;
}
