import type { Draw } from '../../../../src/network/routing/choose.ts';

/** Random numbers for choosing dynos. A choice that is made twice must use one draw, or it would favour some dynos. */
export class Draws {
  readonly #numbers: [number, number] = [Math.random(), Math.random()];

  get current(): Draw {
    return this.#numbers;
  }

  /** Call once a choice stands. */
  renew(): void {
    this.#numbers[0] = Math.random();
    this.#numbers[1] = Math.random();
  }
}
