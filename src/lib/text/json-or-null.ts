/** Null if the text is not JSON. The parser's error is dropped, because it quotes the text, which may hold secrets. */
export function jsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
