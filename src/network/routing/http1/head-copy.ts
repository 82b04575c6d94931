import type { HeaderLine } from './header-lines.ts';

/** Copies chosen lines of a head. Neighbouring lines become one slice, because each piece costs time when written. */
export class HeadCopy {
  readonly #source: string;
  #text: string;
  /** The part of the source that follows `#text`. */
  #start = 0;
  #end: number;

  /** @param firstLine replaces the source's first line, unless it is null */
  constructor(source: string, firstLine: string | null) {
    this.#source = source;
    this.#text = firstLine ?? '';
    this.#end = firstLine === null ? source.indexOf('\n') + 1 : 0;
  }

  get text(): string {
    return this.#text + this.#source.slice(this.#start, this.#end);
  }

  add({ name, value, start, end, isTidy }: HeaderLine): void {
    if (!isTidy) {
      this.#text = `${this.text}${name}: ${value}\r\n`;
      this.#start = end;
    } else if (start !== this.#end) {
      this.#text = this.text;
      this.#start = start;
    }
    this.#end = end;
  }
}
