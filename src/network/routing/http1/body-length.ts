import { rejected, type BodyLength, type Header, type Rejection } from './http-syntax.ts';

/** The framing and connection headers of a head, collected in one pass. */
export type Framing = {
  /** Null if there is no Content-Length or Transfer-Encoding. */
  readonly body: Exclude<BodyLength, 'close'> | null;
  /** Lower-case tokens of Connection. */
  readonly connection: readonly string[];
  readonly upgrade: string | null;
};

const NO_TOKENS: readonly string[] = [];
const KEEP_ALIVE: readonly string[] = ['keep-alive'];
const CLOSE: readonly string[] = ['close'];

/**
 * Determines where a body ends. Prevents request smuggling by rejecting framing that two parsers could read
 * differently. Identical Content-Length headers count as one; any other duplicate or combination is rejected.
 */
export function parseFraming(headers: readonly Header[], minor: 0 | 1): Framing | Rejection {
  let length: string | null = null;
  let coding: string | null = null;
  let connection = NO_TOKENS;
  let upgrade: string | null = null;
  for (const { key, value } of headers) {
    switch (key) {
      case 'content-length':
        if (length !== null && length !== value) return rejected(400, 'Content-Lengths that differ');
        length = value;
        break;
      case 'transfer-encoding':
        if (coding !== null) return rejected(400, 'more than one Transfer-Encoding');
        coding = value;
        break;
      case 'connection':
        connection = connection.length === 0 ? tokens(value) : [...connection, ...tokens(value)];
        break;
      case 'upgrade':
        upgrade = value;
        break;
      default:
    }
  }
  if (coding !== null) {
    if (length !== null) return rejected(400, 'both Content-Length and Transfer-Encoding');
    if (minor === 0) return rejected(400, 'Transfer-Encoding in HTTP/1.0');
    if (coding.toLowerCase() !== 'chunked') return rejected(400, 'a Transfer-Encoding other than chunked');
    return { body: 'chunked', connection, upgrade };
  }
  if (length === null) return { body: null, connection, upgrade };
  // Fifteen digits fit in a safe integer. Servers disagree about signs, whitespace, lists and hexadecimal.
  if (!/^[0-9]{1,15}$/.test(length)) return rejected(400, 'a Content-Length that is not a plain number');
  return { body: Number(length), connection, upgrade };
}

function tokens(value: string): readonly string[] {
  if (value === 'keep-alive') return KEEP_ALIVE;
  if (value === 'close') return CLOSE;
  return value
    .toLowerCase()
    .split(',')
    .map((token) => token.trim())
    .filter((token) => token !== '');
}
