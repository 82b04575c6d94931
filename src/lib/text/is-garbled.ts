/** Whether the text was decoded from bytes that were invalid in its encoding. */
export function isGarbled(text: string): boolean {
  return text.includes('\uFFFD');
}

/** Why the text is not plain text, or null. UTF-16 without its byte order mark decodes to NULs. */
export function nulFlaw(text: string): string | null {
  return text.includes('\0') ? 'it has a NUL byte. Save the file as plain text, in UTF-8' : null;
}
