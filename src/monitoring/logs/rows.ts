/* A row is a line in a log file: `TIME_US SEQ source[process]: text`, and a newline. Texts contain no newlines. */
import type { LogLine } from './line.ts';

export const NEWLINE = 10;
const SPACE = 32;
const ZERO = 48;
/** Two safe integers, a space and the newline. */
const FRAME_BYTES_MAX = 34;
const LABEL = /^(app|heroku)\[(.*)\]:$/s;

export type Origin = Pick<LogLine, 'source' | 'process'>;
export type StoredLine = Omit<LogLine, 'app' | 'peer'>;

/** What some rows cover. `leftOut` counts the lines among them that were not stored. */
export type Extent = Record<
  'minUs' | 'maxUs' | 'firstSeq' | 'lastSeq' | 'lines' | 'leftOut' | 'rawBytes',
  number
>;

export function emptyExtent(): Extent {
  return { minUs: Infinity, maxUs: 0, firstSeq: Infinity, lastSeq: 0, lines: 0, leftOut: 0, rawBytes: 0 };
}

export function extend(extent: Extent, more: Extent): void {
  extent.minUs = Math.min(extent.minUs, more.minUs);
  extent.maxUs = Math.max(extent.maxUs, more.maxUs);
  extent.firstSeq = Math.min(extent.firstSeq, more.firstSeq);
  extent.lastSeq = Math.max(extent.lastSeq, more.lastSeq);
  extent.lines += more.lines;
  extent.leftOut += more.leftOut;
  extent.rawBytes += more.rawBytes;
}

/** A damaged row counts as left out. A torn last row does not count. */
export function extentOf(bytes: Buffer): Extent {
  const extent = emptyExtent();
  const row = new RowReader(bytes);
  for (let at = 0; at < bytes.length; at = row.end + 1) {
    if (row.read(at)) count(extent, row.timeUs, row.seq);
    else if (row.end < bytes.length)
      extent.leftOut += Number(/^# (\d{1,12}) lines/.exec(bytes.toString('latin1', at, row.end))?.[1] ?? 1);
  }
  extent.rawBytes = bytes.lastIndexOf(NEWLINE) + 1;
  return extent;
}

/** The part of a row between its numbers and its text. */
export function labelOf({ source, process }: Origin): string {
  return ` ${source}[${process.replace(/[% \n]/g, encodeURIComponent)}]: `;
}

export function formatRow(line: StoredLine): string {
  return `${line.timeUs} ${line.seq}${labelOf(line)}${line.text}\n`;
}

/** Collects rows without decoding their texts. */
export class RowWriter {
  readonly extent: Extent = emptyExtent();
  readonly #buffer: Buffer;

  /** @param bytes the room for labels and texts */
  constructor(bytes: number, leftOut: number) {
    const notice = leftOut === 0 ? '' : `# ${leftOut} lines were left out\n`;
    this.#buffer = Buffer.allocUnsafe(notice.length + bytes + FRAME_BYTES_MAX);
    this.extent.rawBytes = this.#buffer.write(notice);
    this.extent.leftOut = leftOut;
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.extent.rawBytes);
  }

  /** Returns false if the row does not fit. */
  add(timeUs: number, seq: number, label: Buffer, text: Uint8Array): boolean {
    const buffer = this.#buffer;
    let at = this.extent.rawBytes;
    if (at + FRAME_BYTES_MAX + label.length + text.length > buffer.length) return false;
    at = writeNumber(buffer, at, timeUs);
    buffer[at] = SPACE;
    at = writeNumber(buffer, at + 1, seq);
    buffer.set(label, at);
    buffer.set(text, at + label.length);
    at += label.length + text.length;
    buffer[at] = NEWLINE;
    this.extent.rawBytes = at + 1;
    count(this.extent, timeUs, seq);
    return true;
  }
}

/** Points at one row at a time, so that passing a row allocates nothing. */
export class RowReader {
  timeUs = 0;
  seq = 0;
  origin: Origin = { source: 'app', process: '' };
  textAt = 0;
  /** The offset of the newline. It is also set for a damaged row. */
  end = 0;
  readonly #bytes: Buffer;
  readonly #origins = new Map<string, Origin | null>();
  #at = 0;
  #labelAt = 0;
  #labelBytes = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get line(): StoredLine {
    const { timeUs, seq, origin } = this;
    const text = this.#bytes.toString('utf8', this.textAt, this.end);
    return { timeUs, seq, source: origin.source, process: origin.process, text };
  }

  /** Moves to the row that begins at `start`. Returns false if it is damaged. */
  read(start: number): boolean {
    const end = this.#bytes.indexOf(NEWLINE, start);
    this.end = end === -1 ? this.#bytes.length : end;
    this.#at = start;
    // A power cut can leave zeros in place of earlier rows.
    while (this.#bytes[this.#at] === 0) this.#at += 1;
    this.timeUs = this.#number();
    this.seq = this.#number();
    if (end === -1 || this.timeUs < 0 || this.seq < 0) return false;
    if (!this.#hasSameLabel() && !this.#readLabel()) return false;
    this.textAt = this.#at + this.#labelBytes;
    return true;
  }

  #number(): number {
    const bytes = this.#bytes;
    let value = 0;
    for (let at = this.#at; ; at += 1) {
      const digit = (bytes[at] ?? 0) - ZERO;
      if (digit < 0 || digit > 9) {
        if (bytes[at] !== SPACE || at === this.#at || value > Number.MAX_SAFE_INTEGER) return -1;
        this.#at = at + 1;
        return value;
      }
      value = value * 10 + digit;
    }
  }

  #hasSameLabel(): boolean {
    const bytes = this.#bytes;
    for (let index = this.#labelBytes - 1; index >= 0; index -= 1)
      if (bytes[this.#at + index] !== bytes[this.#labelAt + index]) return false;
    return this.#labelBytes > 0;
  }

  #readLabel(): boolean {
    const space = this.#bytes.indexOf(SPACE, this.#at);
    if (space === -1 || space > this.end) return false;
    const label = this.#bytes.toString('utf8', this.#at, space);
    if (!this.#origins.has(label)) this.#origins.set(label, parseLabel(label));
    const origin = this.#origins.get(label) ?? null;
    if (origin === null) return false;
    this.origin = origin;
    this.#labelAt = this.#at;
    this.#labelBytes = space + 1 - this.#at;
    return true;
  }
}

function parseLabel(label: string): Origin | null {
  const [, source, process] = LABEL.exec(label) ?? [];
  if (process === undefined) return null;
  return {
    source: source as Origin['source'],
    process: process.replace(/%(?:25|20|0A)/g, decodeURIComponent),
  };
}

function count(extent: Extent, timeUs: number, seq: number): void {
  if (timeUs < extent.minUs) extent.minUs = timeUs;
  if (timeUs > extent.maxUs) extent.maxUs = timeUs;
  if (seq < extent.firstSeq) extent.firstSeq = seq;
  if (seq > extent.lastSeq) extent.lastSeq = seq;
  extent.lines += 1;
}

/** Works in groups of eight digits, which fit the CPU's integers. Returns the offset after the number. */
function writeNumber(buffer: Buffer, start: number, value: number): number {
  const high = Math.floor(value / 1e8);
  const at = high === 0 ? start : writeNumber(buffer, start, high);
  let low = (value - high * 1e8) | 0;
  let digits = 8;
  if (high === 0) for (let least = 1e7; digits > 1 && low < least; least /= 10) digits -= 1;
  for (let index = at + digits - 1; index >= at; index -= 1) {
    buffer[index] = ZERO + (low % 10);
    low = (low / 10) | 0;
  }
  return at + digits;
}
