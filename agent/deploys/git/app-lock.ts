import { PlatformError } from '../../../src/errors.ts';

// Per app. Only a few people push at the same time.
const WAITING_MAX = 10;

/** Serializes pushes to the same app. Pushes to different apps are independent. */
export class AppLocks {
  readonly #tails = new Map<string, { tail: Promise<void>; holders: number }>();

  isHeld(app: string): boolean {
    return this.#tails.has(app);
  }

  isAwaited(app: string): boolean {
    return (this.#tails.get(app)?.holders ?? 0) > 1;
  }

  /**
   * Waits for the lock. Disposing the result releases it.
   * @throws PlatformError `unavailable` if too many pushes are waiting
   */
  async acquire(app: string): Promise<Disposable> {
    const entry = this.#tails.get(app) ?? { tail: Promise.resolve(), holders: 0 };
    if (entry.holders > WAITING_MAX) {
      throw new PlatformError(
        'unavailable',
        `Cannot accept this push: ${WAITING_MAX} other pushes to this app are waiting`,
        {
          hint: 'Try again when they have finished',
        },
      );
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    const before = entry.tail;
    entry.tail = before.then(() => promise);
    entry.holders += 1;
    this.#tails.set(app, entry);
    await before;
    const release = (): void => {
      entry.holders -= 1;
      if (entry.holders === 0) this.#tails.delete(app);
      resolve();
    };
    return { [Symbol.dispose]: release };
  }
}
