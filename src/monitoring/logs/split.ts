// Heroku splits longer lines too. https://devcenter.heroku.com/articles/logging#log-format
export const LINE_BYTES_MAX = 10_000;

/**
 * Splits output at newlines, then into pieces of at most `bytesMax` UTF-8 bytes, never inside a character. Lone
 * surrogates become U+FFFD, so that every piece can be encoded.
 * @returns at least one piece; a trailing newline does not add an empty one
 */
export function splitText(text: string, bytesMax = LINE_BYTES_MAX): readonly string[] {
  const whole = text.toWellFormed();
  // Avoid copying in the common case of one short line.
  if (whole.length * 3 <= bytesMax && !whole.includes('\n')) return [whole];
  return whole
    .replace(/\r?\n$/, '')
    .split(/\r?\n/)
    .flatMap((line) => cutBytes(line, bytesMax));
}

function cutBytes(line: string, bytesMax: number): readonly string[] {
  const bytes = Buffer.from(line, 'utf8');
  if (bytes.length <= bytesMax) return [line];
  const pieces: string[] = [];
  for (let start = 0; start < bytes.length;) {
    let end = Math.min(start + bytesMax, bytes.length);
    // A continuation byte (10xxxxxx) after the cut means that the cut is inside a character.
    while (end < bytes.length && end > start + 1 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
    pieces.push(bytes.toString('utf8', start, end));
    start = end;
  }
  return pieces;
}
