export type Turn = Disposable & { readonly ready: Promise<unknown> };

type Ticket = {
  readonly keys: readonly string[];
  readonly kind: 'alone' | 'shared';
  readonly done: Promise<void>;
};

/** A readers-writer lock over sets of keys, in arrival order. */
export class Turns {
  readonly #tickets = new Set<Ticket>();

  /** Disposing of a turn that is not ready leaves the queue. */
  take(keys: readonly string[], kind: Ticket['kind']): Turn {
    const earlier = [...this.#tickets].filter(
      (other) => [kind, other.kind].includes('alone') && other.keys.some((key) => keys.includes(key)),
    );
    const { promise, resolve } = Promise.withResolvers<void>();
    const ticket = { keys, kind, done: promise };
    this.#tickets.add(ticket);
    return {
      ready: Promise.all(earlier.map(({ done }) => done)),
      [Symbol.dispose]: () => {
        this.#tickets.delete(ticket);
        resolve();
      },
    };
  }
}
