/** Counts by key. Keys with a count of zero use no memory. */
export class Counter<Key> {
  /** A count changes in place, which saves a second lookup. */
  readonly #counts = new Map<Key, { count: number }>();

  get(key: Key): number {
    return this.#counts.get(key)?.count ?? 0;
  }

  add(key: Key): void {
    const entry = this.#counts.get(key);
    if (entry === undefined) this.#counts.set(key, { count: 1 });
    else entry.count += 1;
  }

  /** Counts the key until the result is disposed. */
  hold(key: Key): Disposable {
    this.add(key);
    return { [Symbol.dispose]: () => this.remove(key) };
  }

  remove(key: Key): void {
    const entry = this.#counts.get(key);
    if (entry !== undefined && entry.count > 1) entry.count -= 1;
    else this.#counts.delete(key);
  }
}
