import { parseHeaderName } from './header-names.ts';
import type { HeaderRole } from './header-role.ts';
import { FORBIDDEN_IN_HEAD, rejected, type Header, type HeadLimits, type Rejection } from './http-syntax.ts';

export type HeaderLine = Header & {
  readonly role: HeaderRole;
  /** Offsets of the line, with its CRLF, in the head's text. */
  readonly start: number;
  readonly end: number;
  /** The line is already in the form that the router writes. */
  readonly isTidy: boolean;
};

export type HeaderLines = { readonly first: string; readonly headers: readonly HeaderLine[] };

/**
 * Splits a head into its first line and headers. Rejects folded lines, whitespace around names, and characters that
 * parsers could interpret differently.
 * @param text the whole head as latin1, including the final two CRLFs
 * @param isPlain the text came from `plainHead`, which has checked its characters
 */
export function parseHeaderLines(
  text: string,
  limits: HeadLimits,
  isPlain: boolean,
): HeaderLines | Rejection {
  if (!isPlain && FORBIDDEN_IN_HEAD.test(text)) return rejected(400, 'a control character in the head');
  // Every CR is now known to precede an LF, and searching for one character is faster.
  const firstEnd = text.indexOf('\r');
  const headers: HeaderLine[] = [];
  const end = text.length - 2;
  for (let at = firstEnd + 2; at < end;) {
    const lineEnd = text.indexOf('\r', at);
    const colon = text.indexOf(':', at);
    if (colon === -1 || colon > lineEnd) return rejected(400, 'a header without a colon');
    const parsed = parseHeaderName(text, at, colon);
    // Also rejects folded lines, and whitespace before the colon, which hides a header from some parsers.
    if (parsed === null) return rejected(400, 'a header name with bad characters');
    const { name, key, role } = parsed;
    if (name.length > limits.nameBytesMax) return rejected(431, 'a header name is too long');
    const value = trimBlanks(text, colon + 1, lineEnd);
    const isTidy = text[colon + 1] === ' ' && colon + 2 + value.length === lineEnd;
    headers.push({ name, key, value, role, start: at, end: lineEnd + 2, isTidy });
    at = lineEnd + 2;
  }
  return { first: text.slice(0, firstEnd), headers };
}

/** Trims only SP and HTAB. `trim()` would also remove bytes such as 0xA0, which a dyno may treat as data. */
export function trimBlanks(text: string, from: number, to: number): string {
  let start = from;
  let end = to;
  while (start < end && isBlank(text.charCodeAt(start))) start += 1;
  while (end > start && isBlank(text.charCodeAt(end - 1))) end -= 1;
  return text.slice(start, end);
}

function isBlank(code: number): boolean {
  return code === 32 || code === 9;
}
