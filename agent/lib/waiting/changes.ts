import type { When } from '../../../src/interfaces/when.ts';
import { coalesce } from './timers.ts';

/** Announces changes of some state, so that nobody has to poll it. */
export class Changes {
  readonly #listeners = new Set<() => void>();
  readonly #waiters = new Set<() => void>();
  /** A burst of changes costs one check of each condition. */
  readonly #checkSoon = coalesce(() => {
    for (const check of this.#waiters) check();
  });

  /** Calls `listener` after each change, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  announce(): void {
    if (this.#waiters.size > 0) this.#checkSoon();
    for (const listener of this.#listeners) listener();
  }

  readonly when: When = async (condition, { withinMs, signal }) => {
    if (condition()) return true;
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const check = (isLate = false): void => {
      try {
        const holds = condition();
        if (holds || isLate) resolve(holds);
      } catch (error) {
        reject(error);
      }
    };
    const onAbort = (): void => reject(signal?.reason);
    const timer = withinMs === Infinity ? undefined : setTimeout(() => check(true), Math.max(0, withinMs));
    signal?.addEventListener('abort', onAbort);
    this.#waiters.add(check);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
      this.#waiters.delete(check);
    }
  };
}
