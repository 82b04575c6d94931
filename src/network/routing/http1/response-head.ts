import { parseFraming } from './body-length.ts';
import { parseHeaderLines, type HeaderLine } from './header-lines.ts';
import { rejected, RESPONSE_LIMITS, type BodyLength, type Rejection } from './http-syntax.ts';

export type ResponseHead = {
  readonly tag: 'response';
  readonly status: number;
  readonly reason: string;
  readonly minor: 0 | 1;
  /** The whole head, which `headers` point into. */
  readonly text: string;
  readonly headers: readonly HeaderLine[];
  readonly body: BodyLength;
  readonly connection: readonly string[];
};

const STATUS_LINE = /^HTTP\/1\.[01] [1-9][0-9]{2} .*$/;

/**
 * @param text the whole head as latin1, including the final empty line
 * @param method the request's method; a response to HEAD has no body, regardless of its headers
 */
export function parseResponseHead(text: string, method: string, isPlain = false): ResponseHead | Rejection {
  const lines = parseHeaderLines(text, RESPONSE_LIMITS, isPlain);
  if ('tag' in lines) return lines;
  const { first } = lines;
  if (!STATUS_LINE.test(first)) return rejected(503, 'a bad status line');
  const minor = first[7] === '1' ? 1 : 0;
  const status = 100 * digitAt(first, 9) + 10 * digitAt(first, 10) + digitAt(first, 11);
  const framing = parseFraming(lines.headers, minor);
  if ('tag' in framing) return framing;
  return {
    tag: 'response',
    status,
    reason: first.slice(13),
    minor,
    text,
    headers: lines.headers,
    body: hasNoBody(status, method) ? 0 : (framing.body ?? 'close'),
    connection: framing.connection,
  };
}

/** See RFC 9112 6.3. */
export function hasNoBody(status: number, method: string): boolean {
  return status < 200 || status === 204 || status === 304 || method === 'HEAD';
}

function digitAt(text: string, at: number): number {
  return text.charCodeAt(at) - 48;
}
