/** Splits arriving text at LF or CRLF. `readline` would also split at U+2028, and has no limit. */
export class LineSplitter {
  readonly #charsMax: number;
  #rest = '';

  /** @param charsMax an unfinished line is given out in pieces of this length, so that it cannot exhaust the memory */
  constructor(charsMax: number = 16 * 1024) {
    this.#charsMax = charsMax;
  }

  /** @returns the lines that this text completes */
  push(text: string): readonly string[] {
    const parts = text.split('\n');
    parts[0] = `${this.#rest}${parts[0]}`;
    this.#rest = parts.pop() ?? '';
    const lines = parts.map((line) => (line.endsWith('\r') ? line.slice(0, -1) : line));
    for (; this.#rest.length > this.#charsMax; this.#rest = this.#rest.slice(this.#charsMax))
      lines.push(this.#rest.slice(0, this.#charsMax));
    return lines;
  }

  /** @returns the last line, if nothing has ended it */
  end(): readonly string[] {
    const rest = this.#rest;
    this.#rest = '';
    return rest === '' ? [] : [rest];
  }
}

/** What a terminal shows of a line that a progress bar has overwritten. */
export function lastWritten(line: string): string {
  return line.slice(line.lastIndexOf('\r') + 1);
}
