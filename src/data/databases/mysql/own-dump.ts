/* The first and last lines of a dump that Kith has made of a whole database. */
import { PlatformError } from '../../../errors.ts';

export const FIRST_LINE = '-- Kith dump of a MySQL database';
export const LAST_LINE = '-- Dump completed by Kith';

/** Leaves room for a byte order mark, and for the blank lines that an editor adds. */
export const EDGE_BYTES = 128;

export function isOwnHead(head: Buffer): boolean {
  return head.subarray(0, EDGE_BYTES).includes(FIRST_LINE);
}

/** Passes one of Kith's dumps on, and throws at its end if it is cut off. */
export async function* mustBeWhole(dump: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let end = Buffer.alloc(0);
  for await (const chunk of dump) {
    end = Buffer.concat([end, chunk.subarray(-EDGE_BYTES)]).subarray(-EDGE_BYTES);
    yield chunk;
  }
  if (!end.includes(LAST_LINE))
    throw new PlatformError('invalid_params', `The dump is cut off: its last line is not "${LAST_LINE}"`, {
      hint: 'Nothing was changed. Download it again. If you have shortened it on purpose, remove its first line too',
    });
}
