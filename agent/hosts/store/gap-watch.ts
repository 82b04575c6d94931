/** Notices missing ops among keys that are read in order. A lost op leaves no bad checksum behind. */
export class GapWatch {
  readonly #from: number;
  readonly #onGap: (place: string) => void;
  #log = '';
  #next: number;

  /** @param from the sequence number at which each log should start */
  constructor(from: number, onGap: (place: string) => void) {
    this.#from = from;
    this.#next = from;
    this.#onGap = onGap;
  }

  see(key: string): void {
    const [, author, epoch, seq] = key.split('!');
    const log = `${author}/${epoch}`;
    if (log !== this.#log) [this.#log, this.#next] = [log, this.#from];
    this.expectUpTo(log, Number(seq) - 1);
    this.#next = Number(seq) + 1;
  }

  expectUpTo(log: string, seq: number): void {
    if (this.#next <= seq) this.#onGap(`${log}/${this.#next}`);
  }
}
