import { addAbortListener } from 'node:events';
import { PlatformError } from '../../../src/errors.ts';

type Waiter = {
  readonly start: (hasTurn: boolean) => void;
  readonly onPlace: (ahead: number) => void;
  readonly isUrgent: boolean;
};

/** A bounded queue that runs one build at a time, in order. */
export class BuildQueue {
  readonly #waitingMax: number;
  readonly #waiting: Waiter[] = [];
  #isBusy = false;

  constructor(waitingMax: number) {
    this.#waitingMax = waitingMax;
  }

  /**
   * @param onPlace called with the number of builds ahead, each time it changes during the wait
   * @param isUrgent passes the waiting builds that are not urgent
   * @param cancelled ends the wait. `work` then runs out of turn, and must only report the cancellation
   * @throws PlatformError `unavailable` if the queue is full
   */
  async run<T>(
    work: () => Promise<T>,
    onPlace: (ahead: number) => void = () => undefined,
    isUrgent = false,
    cancelled?: AbortSignal,
  ): Promise<T> {
    if (this.#isBusy && !(await this.#turn(onPlace, isUrgent, cancelled))) return await work();
    this.#isBusy = true;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      // Stay busy during the handover, so that a new build cannot jump the queue.
      if (next === undefined) this.#isBusy = false;
      else next.start(true);
      this.#tellPlaces(0);
    }
  }

  async #turn(
    onPlace: (ahead: number) => void,
    isUrgent: boolean,
    cancelled?: AbortSignal,
  ): Promise<boolean> {
    if (this.#waiting.length >= this.#waitingMax) {
      throw new PlatformError(
        'unavailable',
        `Cannot build now: ${this.#waiting.length} builds are already waiting on this peer`,
        {
          hint: 'Push to another peer, or try again in a few minutes',
        },
      );
    }
    const { promise, resolve: start } = Promise.withResolvers<boolean>();
    const place = this.#waiting.filter((waiter) => waiter.isUrgent || !isUrgent).length;
    this.#waiting.splice(place, 0, { start, onPlace, isUrgent });
    this.#tellPlaces(place);
    const leave = (): void => {
      const index = this.#waiting.findIndex((waiter) => waiter.start === start);
      if (index === -1) return;
      this.#waiting.splice(index, 1);
      this.#tellPlaces(index);
      start(false);
    };
    using _ = cancelled && addAbortListener(cancelled, leave);
    return await promise;
  }

  #tellPlaces(from: number): void {
    for (const [index, { onPlace }] of this.#waiting.entries()) if (index >= from) onPlace(index + 1);
  }
}
