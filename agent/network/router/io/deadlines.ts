import type { DynoId } from '../../../../src/ids.ts';
import { Roster, type Listed } from './roster.ts';

/** An item with a deadline. `dueAt` (monotonic ms) can change at any time without rescheduling a timer. */
export interface Timed extends Listed {
  dueAt: number;
  onDue(): void;
  /** Ends before the deadline if this is a stream of `dyno`; see `end-streams.ts`. */
  makeWay?(dyno: DynoId): void;
}

/**
 * One coarse timer for all connections and requests. Every chunk of data extends a deadline, so a busy router with
 * individual timers would spend most of its time resetting them.
 */
export class Deadlines {
  readonly #items = new Roster<Timed>();
  readonly #everyMs: number;
  #timer: NodeJS.Timeout | null = null;

  /** @param everyMs the check interval, and so the longest delay in noticing a deadline */
  constructor(everyMs: number) {
    this.#everyMs = everyMs;
  }

  add(item: Timed): void {
    this.#items.add(item);
    this.#timer ??= setInterval(() => this.#sweep(), this.#everyMs);
  }

  delete(item: Timed): void {
    this.#items.delete(item);
  }

  each(visit: (item: Timed) => void): void {
    this.#items.each(visit);
  }

  #sweep(): void {
    const now = performance.now();
    this.#items.each((item) => {
      if (item.dueAt <= now) item.onDue();
    });
    // Stop the timer while the router is idle.
    if (this.#items.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }
}
