import { COMPRESSED_BYTES_MIN, mayVary } from '../compression/negotiate.ts';
import { ByteWriter } from '../http1/byte-writer.ts';
import { hasNoBody } from '../http1/response-head.ts';
import { VIA_LINE } from '../http1/rewrite.ts';
import { HeadReader, SIMPLE_BYTES_MAX } from './head-reader.ts';
import { NameTable } from './name-table.ts';
import { Word } from './word.ts';

const VERSION = new Word('HTTP/1.1 ', 'exactly');
const STATUS_END = 'HTTP/1.1 200'.length;
const KEEP_ALIVE = new Word('keep-alive', 'in any case');
const SPACE = 32;
const LENGTH_DIGITS_MAX = 8;

const NAMES = new NameTable(
  {
    'content-length': 'length',
    date: 'date',
    connection: 'connection',
    'keep-alive': 'dropped',
    'strict-transport-security': 'hsts',
    'content-type': 'type',
    'content-encoding': 'encoding',
    vary: 'vary',
  },
  ['via'],
);

const VIA = ByteWriter.of(VIA_LINE);
const STAYS_OPEN = ByteWriter.of('Connection: keep-alive\r\n');
const CLOSES = ByteWriter.of('Connection: close\r\n');
const DATE = ByteWriter.of('Date: ');
const HSTS = ByteWriter.of('Strict-Transport-Security: ');
const VARY = ByteWriter.of('Vary: Accept-Encoding\r\n');
const LINE_END = ByteWriter.of('\r\n');
const ADDED_BYTES_MAX = 1024;

const reader = new HeadReader();

/**
 * A flawless final response to a GET that arrives in one piece, has a known length and leaves its connection open.
 * The object is reused for each response.
 */
export class SimpleResponse {
  /** The response for the client. */
  readonly out = new ByteWriter(SIMPLE_BYTES_MAX + ADDED_BYTES_MAX);
  status = 0;
  bodyBytes = 0;
  #headEnd = 0;
  #hasLength = false;
  #hasDate = false;
  #hasHsts = false;
  #hasVary = false;
  #isEncoded = false;
  /** Where the value of Content-Type is, or 0. */
  #typeStart = 0;
  #typeEnd = 0;

  /** Returns whether `data` is exactly one simple response. */
  read(data: Buffer): boolean {
    const { out } = this;
    out.length = 0;
    this.bodyBytes = this.#typeStart = 0;
    this.#hasLength = this.#hasDate = this.#hasHsts = this.#hasVary = this.#isEncoded = false;
    if (!reader.readFirstLine(data) || !this.#checkFirstLine()) return false;
    while (!reader.isAtEnd) if (!reader.readHeader() || !this.#checkHeader()) return false;
    this.#headEnd = reader.finish(out);
    const hasBody = !hasNoBody(this.status, 'GET');
    return this.#hasLength === hasBody && this.#headEnd + this.bodyBytes === data.length;
  }

  /**
   * Does what `negotiate` does for a response that stays uncompressed. Call it before `forward`.
   * @returns false if the response needs the full path
   */
  negotiate(hasAcceptEncoding: boolean): boolean {
    const { status, bodyBytes } = this;
    if (this.#isEncoded || (status === 200 && bodyBytes < COMPRESSED_BYTES_MIN)) return true;
    const type =
      this.#typeStart === 0 ? null : reader.input.bytes.toString('latin1', this.#typeStart, this.#typeEnd);
    if (!mayVary(status, type, bodyBytes)) return true;
    if (status === 304) return !this.#hasVary;
    if (this.#hasVary || hasAcceptEncoding) return false;
    this.out.add(VARY);
    return true;
  }

  /** Completes `out` as `forwardResponse` and `RequestPolicy.amend` do. */
  forward(keepsAlive: boolean, date: () => string, hsts: string | null): void {
    const { out } = this;
    out.add(VIA);
    if (!this.#hasDate) this.#addHeader(DATE, date());
    out.add(keepsAlive ? STAYS_OPEN : CLOSES);
    if (hsts !== null && !this.#hasHsts) this.#addHeader(HSTS, hsts);
    out.addPart(reader.input, this.#headEnd - LINE_END.length, this.#headEnd + this.bodyBytes);
  }

  #addHeader(name: ByteWriter, value: string): void {
    this.out.add(name);
    this.out.addLatin1(value);
    this.out.add(LINE_END);
  }

  #checkFirstLine(): boolean {
    const { bytes, view } = reader.input;
    if (reader.valueEnd <= STATUS_END || !VERSION.isAt(view, 0) || bytes[STATUS_END] !== SPACE) return false;
    this.status = integerAt(VERSION.length, STATUS_END);
    return this.status >= 200;
  }

  #checkHeader(): boolean {
    const meaning = NAMES.meaningOf(reader);
    if (meaning === 'length') {
      const isFirst = !this.#hasLength;
      this.#hasLength = true;
      this.bodyBytes = integerAt(reader.valueStart, reader.valueEnd);
      return isFirst && this.bodyBytes >= 0;
    }
    if (meaning === 'type') {
      const isFirst = this.#typeStart === 0;
      this.#typeStart = reader.valueStart;
      this.#typeEnd = reader.valueEnd;
      return isFirst;
    }
    if (meaning === 'date') this.#hasDate = true;
    else if (meaning === 'vary') this.#hasVary = true;
    else if (meaning === 'encoding') this.#isEncoded = true;
    else if (meaning === 'hsts') this.#hasHsts = true;
    else if (meaning === 'connection' || meaning === 'dropped') reader.drop(this.out);
    return meaning === 'connection' ? reader.valueIs(KEEP_ALIVE) : meaning !== 'complex';
  }
}

/** Returns -1 unless the range holds only digits. */
function integerAt(start: number, end: number): number {
  if (end === start || end - start > LENGTH_DIGITS_MAX) return -1;
  let value = 0;
  for (let at = start; at < end; at += 1) {
    const digit = (reader.input.bytes[at] ?? 0) - 48;
    if (digit < 0 || digit > 9) return -1;
    value = 10 * value + digit;
  }
  return value;
}
