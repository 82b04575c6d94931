/** A slow dyno is tried again after ten of its response times, so it costs a lone visitor about a tenth of the time. */
const MEMORY = { factor: 10, msMin: 2_000, msMax: 60_000 } as const;

/** How long a dyno has recently taken to answer. One slow page does not raise it, and one quick page clears it. */
export class ResponseTime {
  #lastMs = 0;
  #ms = 0;
  #notedAt = 0;

  note(ms: number, now: number): void {
    this.#ms = Math.min(ms, this.#lastMs);
    this.#lastMs = ms;
    this.#notedAt = now;
  }

  /** A request that ends without an answer can only show that the dyno is slow. */
  noteUnanswered(ms: number, now: number): void {
    if (ms > this.#ms / 2) this.note(Math.max(ms, this.#ms), now);
  }

  /** 0 if unknown or outdated, so that the dyno gets a request to show its speed. */
  recentMs(now: number): number {
    const memoryMs = Math.min(Math.max(MEMORY.msMin, MEMORY.factor * this.#ms), MEMORY.msMax);
    return now - this.#notedAt < memoryMs ? this.#ms : 0;
  }
}
