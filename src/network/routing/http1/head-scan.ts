import { rejected, type HeadLimits, type Rejection } from './http-syntax.ts';

const CR = 13;
const LF = 10;

/** Too few bytes to exceed any limit that `HeadScan` checks. */
const PLAIN_BYTES_MAX = 2048;
const PLAIN_HEAD = /(?:[\t\x20-\x7e\x80-\xff]+\r\n)+\r\n/y;

/** Returns the head as latin1 if it is complete, short and free of control characters. Others need a `HeadScan`. */
export function plainHead(buffer: Buffer): string | null {
  const text = buffer.toString('latin1', 0, PLAIN_BYTES_MAX);
  PLAIN_HEAD.lastIndex = 0;
  return PLAIN_HEAD.test(text) ? text.slice(0, PLAIN_HEAD.lastIndex) : null;
}

/**
 * Finds the end of a head incrementally, scanning each byte once. Rejects input that cannot become valid (a bare LF, an
 * oversized line) without waiting for the rest. The result does not depend on how the input is split.
 */
export class HeadScan {
  readonly #limits: HeadLimits;
  readonly #takesBareLf: boolean;
  /** Some line ended in a bare LF. */
  hasBareLf = false;
  /** Where the head begins: after one empty line, if there was one (RFC 9112 2.2). */
  start = 0;
  #lineStart = 0;
  #searched = 0;
  #lines = 0;

  /** @param takesBareLf whether to accept lines that end in a bare LF */
  constructor(limits: HeadLimits, takesBareLf = false) {
    this.#limits = limits;
    this.#takesBareLf = takesBareLf;
  }

  /**
   * @param buffer all bytes since the scan began
   * @returns the offset past the empty line that ends the head, or -1 if the head is incomplete
   */
  scan(buffer: Buffer): number | Rejection {
    const limits = this.#limits;
    for (;;) {
      const lf = buffer.indexOf(LF, this.#searched);
      const seen = lf === -1 ? buffer.length : lf;
      // Compare offsets so that the limit reported does not depend on how the input was split. An unfinished line may
      // exceed its limit by one byte, the CR.
      const longAt =
        this.#lineStart + (this.#lines === 0 ? limits.firstLineBytesMax : limits.lineBytesMax) + 2;
      const largeAt = this.start + limits.headBytesMax + 1;
      if (seen >= Math.min(longAt, largeAt)) return longAt <= largeAt ? this.#tooLong() : tooLarge();
      if (lf === -1) {
        this.#searched = seen;
        return -1;
      }
      const isBare = lf === this.#lineStart || buffer[lf - 1] !== CR;
      if (isBare && !this.#takesBareLf) return rejected(400, 'a line ends in a bare LF');
      this.hasBareLf ||= isBare;
      const isEmpty = lf - (isBare ? 0 : 1) === this.#lineStart;
      this.#lineStart = this.#searched = lf + 1;
      if (!isEmpty) {
        this.#lines += 1;
        if (this.#lines > limits.headersMax + 1) return rejected(431, 'too many headers');
      } else if (this.#lines > 0) {
        return lf + 1;
      } else if (this.start > 0) {
        return rejected(400, 'empty lines come before the request');
      } else {
        this.start = lf + 1;
      }
    }
  }

  #tooLong(): Rejection {
    return this.#lines === 0
      ? rejected(414, 'the first line is too long')
      : rejected(431, 'a header is too long');
  }
}

function tooLarge(): Rejection {
  return rejected(431, 'the headers together are too large');
}
