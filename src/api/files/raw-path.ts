/* Linux names are bytes, and need not be UTF-8. A raw name or path is a latin1 string with one character for each byte. */

export function rawOf(text: string): string {
  // A search converts millions of names.
  if (!/[^ -~]/.test(text)) return text;
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** Replaces bytes that are not UTF-8. */
export function shownOf(raw: string): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(
    Uint8Array.from(raw, (char) => char.charCodeAt(0)),
  );
}

export function isUtf8(raw: string): boolean {
  return rawOf(shownOf(raw)) === raw;
}

export function encodeRaw(raw: string): string {
  return raw.replaceAll(
    /[^\w.-]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );
}

/** Decodes a value of a query string. */
export function decodeRaw(encoded: string): string {
  return encoded
    .replaceAll('+', ' ')
    .replaceAll(/%[0-9a-f]{2}/gi, (code) => String.fromCharCode(Number.parseInt(code.slice(1), 16)));
}

/** Both parts are empty for the root. */
export function splitPath(path: string): { readonly parent: string; readonly name: string } {
  const at = path.lastIndexOf('/');
  return { parent: path.slice(0, Math.max(at, 0)), name: path.slice(at + 1) };
}

export function childPath(parent: string, name: string): string {
  return parent === '' ? name : `${parent}/${name}`;
}
