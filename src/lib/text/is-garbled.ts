/** Whether the text was decoded from bytes that were invalid in its encoding. */
export function isGarbled(text: string): boolean {
  return text.includes('\uFFFD');
}
