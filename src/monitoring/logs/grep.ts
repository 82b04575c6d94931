import { NEWLINE, RowReader } from './rows.ts';

/** Even the worst pattern is soon done with this much. */
const SLICE_BYTES = 32 * 1024;

/**
 * Finds plain text in rows, in upper or lower case. A regular expression would need strings, which cost more to make and
 * to collect than to search.
 * @see Horspool 1980, "Practical fast searching in strings"
 */
export class Grep {
  readonly #typed: Buffer;
  /** The same text with each letter in its other case. */
  readonly #swapped: Buffer;
  /** How far to move on, by the byte under the text's end. */
  readonly #shifts = new Int32Array(256);

  /** The empty text matches every row. */
  constructor(text = '') {
    this.#typed = Buffer.from(text);
    this.#swapped = Buffer.from(Array.from(text, swapCase).join(''));
    const { length } = this.#typed;
    this.#shifts.fill(length);
    for (let at = 0; at < length - 1; at += 1)
      for (const form of [this.#typed, this.#swapped]) this.#shifts[form[at] ?? 0] = length - 1 - at;
  }

  matches(text: string): boolean {
    const bytes = Buffer.from(text);
    return this.#typed.length === 0 || this.#find(bytes, 0, bytes.length) !== -1;
  }

  /** Visits each row whose text matches. It yields after each slice, so that the caller can pause. */
  *scan(bytes: Buffer, visit: (row: RowReader, start: number) => void): Generator<void> {
    if (this.#typed.includes(NEWLINE)) return;
    const row = new RowReader(bytes);
    for (let start = 0, end = 0; start < bytes.length; start = end) {
      end = bytes.indexOf(NEWLINE, start + SLICE_BYTES) + 1 || bytes.length;
      if (this.#typed.length === 0) {
        for (let at = start; at < end; at = row.end + 1) if (row.read(at)) visit(row, at);
      } else {
        for (let match = this.#find(bytes, start, end); match !== -1;) {
          const at = bytes.lastIndexOf(NEWLINE, match) + 1;
          if (row.read(at) && (match >= row.textAt || this.#find(bytes, row.textAt, row.end) !== -1))
            visit(row, at);
          match = this.#find(bytes, row.end + 1, end);
        }
      }
      yield;
    }
  }

  #find(bytes: Buffer, start: number, end: number): number {
    const shifts = this.#shifts;
    const last = this.#typed.length - 1;
    const typed = this.#typed[last] ?? 0;
    const swapped = this.#swapped[last] ?? 0;
    for (let at = start + last; at < end;) {
      const byte = bytes[at] ?? 0;
      if ((byte === typed || byte === swapped) && this.#isAt(bytes, at - last)) return at - last;
      at += shifts[byte] ?? 1;
    }
    return -1;
  }

  /** All bytes of a character must come from the same case. */
  #isAt(bytes: Buffer, start: number): boolean {
    let isTyped = true;
    let isSwapped = true;
    for (let at = 0; at < this.#typed.length; at += 1) {
      const byte = bytes[start + at] ?? 0;
      const isFirstByte = (byte & 0xc0) !== 0x80;
      isTyped = (isFirstByte || isTyped) && byte === this.#typed[at];
      isSwapped = (isFirstByte || isSwapped) && byte === this.#swapped[at];
      if (!isTyped && !isSwapped) return false;
    }
    return true;
  }
}

/** Leaves the few letters whose other case has another length, such as "ß". */
function swapCase(char: string): string {
  const other = char === char.toLowerCase() ? char.toUpperCase() : char.toLowerCase();
  return other.length === char.length && Buffer.byteLength(other) === Buffer.byteLength(char) ? other : char;
}
