/**
 * Decodes a UTF-8 or UTF-16 text file. Windows editors start UTF-8 with a byte order mark, and PowerShell writes UTF-16
 * (`echo "web: node server.js" > Procfile`). Bytes from a legacy code page become U+FFFD: see `isGarbled`.
 */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** Whether the text was decoded from bytes that were invalid in its encoding. */
export function isGarbled(text: string): boolean {
  return text.includes('\uFFFD');
}

function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // No byte order mark. ASCII in UTF-16 has a NUL in every other byte, and the UTF-8 files we read never start with
  // one.
  if (first !== undefined && second !== undefined && (first === 0) !== (second === 0))
    return first === 0 ? 'utf-16be' : 'utf-16le';
  return 'utf-8';
}
