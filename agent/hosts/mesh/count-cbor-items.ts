const [BYTES, TEXT] = [2, 3];

/**
 * Counts the items in CBOR without decoding them. One byte can encode an item that takes a hundred in memory.
 * @see https://www.rfc-editor.org/rfc/rfc8949#section-3
 */
export function countCborItems(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; count += 1) {
    const head = bytes[at] ?? 0;
    const [type, info] = [head >> 5, head & 31];
    const end = at + 1 + (info < 24 ? 0 : 2 ** (info - 24));
    let argument = info < 24 ? info : 0;
    for (at += 1; at < end; at += 1) argument = argument * 256 + (bytes[at] ?? 0);
    if (type === BYTES || type === TEXT) at += argument;
  }
  return count;
}
