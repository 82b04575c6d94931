/* For the tar headers that `tar-stream` cannot write, or change in place. */

export const BLOCK_BYTES = 512;
export const FIELD_AT = {
  name: 0,
  mode: 100,
  uid: 108,
  gid: 116,
  size: 124,
  time: 136,
  checksum: 148,
  type: 156,
  magic: 257,
  prefix: 345,
} as const;
export const USTAR = 'ustar\u000000';

/** Writes these fields, and then the checksum. */
export function writeHeader<Header extends Uint8Array>(
  header: Header,
  fields: Readonly<Partial<Record<keyof typeof FIELD_AT, string>>>,
): Header {
  const encoder = new TextEncoder();
  for (const [field, at] of Object.entries(FIELD_AT)) {
    const text = fields[field as keyof typeof FIELD_AT] ?? '';
    encoder.encodeInto(text, header.subarray(at, field === 'name' ? FIELD_AT.mode : BLOCK_BYTES));
  }
  header.fill(0x20, FIELD_AT.checksum, FIELD_AT.type);
  const sum = header.subarray(0, BLOCK_BYTES).reduce((total, byte) => total + byte, 0);
  encoder.encodeInto(`${octal(sum, 6)}\0`, header.subarray(FIELD_AT.checksum));
  return header;
}

/** Sizes and times have eleven digits. */
export function octal(value: number, digits: number = 11): string {
  return value.toString(8).padStart(digits, '0');
}

/** Sizes from 8 GiB on are binary. */
export function sizeIn(header: Uint8Array): number {
  const field = header.subarray(FIELD_AT.size, FIELD_AT.time);
  if (field[0] === 0x80) return field.subarray(6).reduce((size, byte) => size * 256 + byte, 0);
  return Number.parseInt(String.fromCodePoint(...field), 8);
}
