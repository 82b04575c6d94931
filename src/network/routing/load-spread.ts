/** With less excess, moving clients would cost more than it gains. */
const EXCESS_MIN = 0.05;

/**
 * Decides how many busy clients a router process asks to connect again. An idle process accepts first, so they move to
 * it. A load is the share of time in which a process was busy, from 0 to 1.
 */
export class LoadSpread {
  /** Until the first comparison, every busy client moves. */
  #share = 1;
  #credit = 0;

  /** @param mean the mean load of all processes, including this one */
  compare(own: number, mean: number): void {
    this.#share = own - mean < EXCESS_MIN ? 0 : (own - mean) / own;
  }

  /** Whether the next busy client moves. */
  movesClient(): boolean {
    this.#credit += this.#share;
    if (this.#credit < 1) return false;
    this.#credit -= 1;
    return true;
  }
}
