import { HeadScan, plainHead } from './head-scan.ts';
import { REQUEST_LIMITS, RESPONSE_LIMITS, type Rejection } from './http-syntax.ts';
import { parseRequestHead, type RequestHead } from './request-head.ts';
import { mendLineEnds, mendResponseHead } from './mend-response.ts';
import { parseResponseHead, type ResponseHead } from './response-head.ts';

/** A parsed head and the offset just past it. Parsers return null instead while they need more input. */
export type Parsed<Head> = { readonly tag: 'parsed'; readonly head: Head; readonly end: number };

/** Parses one request head incrementally. Create a new parser for each request. */
export class RequestHeadParser {
  #scan: HeadScan | null = null;

  /** @param buffer all bytes since the last request's end */
  parse(buffer: Buffer): Parsed<RequestHead> | Rejection | null {
    if (this.#scan === null) {
      const plain = plainHead(buffer);
      const head = plain === null ? null : parseRequestHead(plain, true);
      if (head?.tag === 'request') return { tag: 'parsed', head, end: head.text.length };
      this.#scan = new HeadScan(REQUEST_LIMITS);
    }
    const end = this.#scan.scan(buffer);
    if (typeof end !== 'number') return end;
    if (end === -1) return null;
    const head = parseRequestHead(buffer.toString('latin1', this.#scan.start, end));
    return head.tag === 'rejected' ? head : { tag: 'parsed', head, end };
  }
}

/** Parses one response head incrementally. Create a new parser for each head, including each 1xx head. */
export class ResponseHeadParser {
  #scan: HeadScan | null = null;
  readonly #method: string;
  readonly #mayMend: boolean;
  /** The head needed a repair, so the connection must not carry another response. */
  isMended = false;

  /**
   * @param method the request's method
   * @param mayMend whether to repair harmless errors with `mendResponseHead`
   */
  constructor(method: string, mayMend = false) {
    this.#method = method;
    this.#mayMend = mayMend;
  }

  /** @param buffer all bytes since the request was sent, or since the last 1xx head */
  parse(buffer: Buffer): Parsed<ResponseHead> | Rejection | null {
    if (this.#scan === null) {
      const plain = plainHead(buffer);
      const head = plain === null ? null : parseResponseHead(plain, this.#method, true);
      if (head?.tag === 'response') return { tag: 'parsed', head, end: head.text.length };
      this.#scan = new HeadScan(RESPONSE_LIMITS, this.#mayMend);
    }
    const end = this.#scan.scan(buffer);
    if (typeof end !== 'number') return end;
    if (end === -1) return null;
    const sent = buffer.toString('latin1', this.#scan.start, end);
    const text = this.#scan.hasBareLf ? mendLineEnds(sent) : sent;
    const strict = parseResponseHead(text, this.#method);
    const head =
      strict.tag === 'rejected' && this.#mayMend
        ? parseResponseHead(mendResponseHead(text), this.#method)
        : strict;
    this.isMended = head !== strict || this.#scan.hasBareLf || this.#scan.start > 0;
    return head.tag === 'rejected' ? head : { tag: 'parsed', head, end };
  }
}
