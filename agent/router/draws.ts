import type { Draw } from '../../src/routing/choose.ts';

/** Random numbers for choosing dynos. A choice that is made twice must use one draw, or it would favour some dynos. */
export class Draws {
  next: Draw = [Math.random(), Math.random()];

  take(): Draw {
    const taken = this.next;
    this.next = [Math.random(), Math.random()];
    return taken;
  }
}
