import { NEWLINE, RowReader } from './rows.ts';

/** V8 makes a string of this size cheaply, and even the worst pattern is soon done with it. */
const SLICE_BYTES = 32 * 1024;

/** Finds plain text in rows, in upper or lower case. It reads UTF-8 as Latin-1, which needs no decoding. */
export class Grep {
  readonly #pattern: RegExp | null;

  /** The empty text matches every row. */
  constructor(text = '') {
    this.#pattern = text === '' ? null : new RegExp(Array.from(text, patternOf).join(''), 'g');
  }

  matches(text: string): boolean {
    return this.#pattern === null || Buffer.from(text).toString('latin1').search(this.#pattern) !== -1;
  }

  /** Visits each row whose text matches. It yields after each slice, so that the caller can pause. */
  *scan(bytes: Buffer, visit: (row: RowReader, start: number) => void): Generator<void> {
    const row = new RowReader(bytes);
    const pattern = this.#pattern;
    for (let start = 0, end = 0; start < bytes.length; start = end) {
      end = bytes.indexOf(NEWLINE, start + SLICE_BYTES) + 1 || bytes.length;
      if (pattern === null) {
        for (let at = start; at < end; at = row.end + 1) if (row.read(at)) visit(row, at);
      } else {
        const slice = bytes.toString('latin1', start, end);
        for (let match = pattern.exec(slice); match !== null; match = pattern.exec(slice)) {
          const at = start + slice.lastIndexOf('\n', match.index) + 1;
          const isWhole = row.read(at);
          const isBeforeText = isWhole && start + match.index < row.textAt;
          pattern.lastIndex = (isBeforeText ? row.textAt : row.end + 1) - start;
          if (isWhole && !isBeforeText) visit(row, at);
        }
      }
      yield;
    }
  }
}

function patternOf(char: string): string {
  if (char === '\n') return '[]';
  const forms = [...new Set([char, char.toLowerCase(), char.toUpperCase()])]
    .filter((form) => form.length === char.length)
    .map((form) => Buffer.from(form).toString('hex').replace(/../g, '\\x$&'));
  return char < '\x80' ? `[${forms.join('')}]` : `(?:${forms.join('|')})`;
}
