/** Strings match first, which protects comment marks and commas inside them. Unclosed tokens run to the end. */
const COMMENTS = /"(?:[^"\\]|\\.)*"?|\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/g;
const TRAILING_COMMAS = /"(?:[^"\\]|\\.)*"?|,(?=\s*[}\]])/g;

type Reviver = (key: string, value: unknown, context: { readonly source?: string }) => unknown;

/**
 * Parses JSON that may have comments and trailing commas. A number that JavaScript would not preserve as written
 * (`1.10`, `12345678901234567890`) is returned as a string.
 * @throws SyntaxError with the position
 */
export function parseJson(text: string): unknown {
  try {
    return parseStrictly(text);
  } catch (error) {
    const plain = text
      .replace(COMMENTS, (part) => (part.startsWith('"') ? part : part.replace(/[^\n]/g, ' ')))
      .replace(TRAILING_COMMAS, (part) => (part === ',' ? ' ' : part));
    if (plain === text) throw error;
    return parseStrictly(plain);
  }
}

function parseStrictly(text: string): unknown {
  const asWritten: Reviver = (_, value, { source }) =>
    typeof value === 'number' && source !== undefined && String(value) !== source ? source : value;
  // TypeScript does not know the third parameter yet.
  return JSON.parse(text, asWritten as (key: string, value: unknown) => unknown);
}
