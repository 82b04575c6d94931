import { randomFillSync } from 'node:crypto';
import { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';

const IDS = 512;
const ID_CHARS = 36;
const HEX = Buffer.from('0123456789abcdef');
/** Where each of a UUID's 16 bytes is written. */
const PLACES = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];

const random = Buffer.alloc(IDS * PLACES.length);
const batch = ByteWriter.of('-'.repeat(IDS * ID_CHARS));
/** The batch as a string, once a string is needed. */
let text: string | null = null;
let used = batch.length;

/** Returns a random UUID (RFC 9562 5.4). `randomUUID` joins 20 strings for each one, whereas this cuts one. */
export function newRequestId(): string {
  const start = nextStart();
  text ??= batch.bytes.toString('latin1', 0, batch.length);
  return text.slice(start, start + ID_CHARS);
}

export function addRequestId(out: ByteWriter): void {
  const start = nextStart();
  out.addPart(batch, start, start + ID_CHARS);
}

function nextStart(): number {
  if (used === batch.length) refill();
  used += ID_CHARS;
  return used - ID_CHARS;
}

function refill(): void {
  const chars = batch.bytes;
  randomFillSync(random);
  for (let at = 0; at < random.length; at += 1) {
    const nth = at & 15;
    const byte = random[at] ?? 0;
    // Bytes 6 and 8 begin with the version and the variant.
    const high = nth === 6 ? 4 : nth === 8 ? 8 | (byte >> 6) : byte >> 4;
    const place = (at >> 4) * ID_CHARS + (PLACES[nth] ?? 0);
    chars[place] = HEX[high] ?? 0;
    chars[place + 1] = HEX[byte & 15] ?? 0;
  }
  text = null;
  used = 0;
}
