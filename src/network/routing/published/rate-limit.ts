import { shareOf } from '../client-of.ts';

/** Admits a number of events in each second, and half of them from one client. Holds at most that many clients. */
export class RateLimit {
  readonly #perSecondMax: number;
  readonly #ofClients = new Map<string, number>();
  #second = 0;
  #count = 0;

  constructor(perSecondMax: number) {
    this.#perSecondMax = perSecondMax;
  }

  /** @param now monotonic ms */
  admits(client: string, now: number): boolean {
    const second = Math.floor(now / 1_000);
    if (second !== this.#second) {
      this.#second = second;
      this.#count = 0;
      this.#ofClients.clear();
    }
    const own = this.#ofClients.get(client) ?? 0;
    if (this.#count >= this.#perSecondMax || own >= shareOf(this.#perSecondMax)) return false;
    this.#count += 1;
    this.#ofClients.set(client, own + 1);
    return true;
  }
}
