/** Linux delays an acknowledgement by 40 ms, rounded to its timer's tick. */
const DELAY_MS = { min: 35, max: 55 } as const;
const IN_A_ROW = 3;
const PAUSE_MS = 30_000;

/**
 * Detects a server that is slower on kept connections. If it writes head and body separately without TCP_NODELAY, as
 * Python's http.server does, the body waits for our acknowledgement. Linux sends that at once only on a new connection.
 */
export class AckDelays {
  #count = 0;
  #pausedUntil = 0;

  /** Records when a response on a kept connection began and ended, in monotonic ms. */
  note(headAt: number, endAt: number): void {
    const ms = endAt - headAt;
    this.#count = ms >= DELAY_MS.min && ms <= DELAY_MS.max ? this.#count + 1 : 0;
    if (this.#count >= IN_A_ROW) this.#pausedUntil = endAt + PAUSE_MS;
  }

  allowsReuse(now: number): boolean {
    return now >= this.#pausedUntil;
  }
}
