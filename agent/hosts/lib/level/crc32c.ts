/* The checksum of LevelDB's files. Node has only the other CRC-32. */

/** Castagnoli's polynomial, reflected (RFC 3720, B.4). */
const POLYNOMIAL = 0x82f6_3b78;
/** LevelDB rotates each checksum and adds this before storing it. */
const MASK = 0xa282_ead8;
/** In longer data, other damage too often looks like one bit. At this length, it does once in 4,000 cases. */
const CORRECTED_BYTES_MAX = 128 * 1024;

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = shift(crc);
  return crc;
});

/** Views into a file's bytes. */
export type Summed = { readonly data: Buffer; readonly sum: Buffer };

export function isWhole({ data, sum }: Summed): boolean {
  return crcOf(data) === unmasked(sum);
}

/** Corrects one flipped bit in place, if there is one. False if the damage is worse. */
export function correct({ data, sum }: Summed): boolean {
  const crc = crcOf(data);
  const difference = crc ^ unmasked(sum);
  if (difference === 0 || flipUntil(sum, () => unmasked(sum) === crc)) return true;
  if (data.length > CORRECTED_BYTES_MAX) return false;
  // A CRC is linear, so the difference depends only on how far the wrong bit is from the end.
  for (let bit = data.length * 8 - 1, effect = shift(1); bit >= 0; bit -= 1, effect = shift(effect)) {
    if (effect !== difference) continue;
    flip(data, bit);
    return true;
  }
  return false;
}

/** Tries each bit of a few bytes, and keeps the flip that makes `isRight` true. */
export function flipUntil(bytes: Buffer, isRight: () => boolean): boolean {
  for (let bit = 0; bit < bytes.length * 8; bit += 1) {
    flip(bytes, bit);
    if (isRight()) return true;
    flip(bytes, bit);
  }
  return false;
}

function flip(bytes: Buffer, bit: number): void {
  bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
}

function shift(crc: number): number {
  return (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
}

function crcOf(data: Buffer): number {
  let crc = -1;
  for (let at = 0; at < data.length; at += 1)
    crc = (crc >>> 8) ^ (TABLE[(crc ^ (data[at] ?? 0)) & 0xff] ?? 0);
  return ~crc;
}

function unmasked(sum: Buffer): number {
  const rotated = sum.readUInt32LE() - MASK;
  return (rotated >>> 17) | (rotated << 15);
}
