/** Shares the result of costly work between requests for a while. */
export class RecentResults<T> {
  readonly #keepMs: number;
  readonly #results = new Map<string, { readonly at: number; readonly result: Promise<T> }>();

  constructor(keepMs: number) {
    this.#keepMs = keepMs;
  }

  get(key: string, work: () => Promise<T>): Promise<T> {
    const now = performance.now();
    for (const [each, { at }] of this.#results) if (now - at > this.#keepMs) this.#results.delete(each);
    const entry = this.#results.get(key) ?? { at: now, result: work() };
    this.#results.set(key, entry);
    return entry.result;
  }

  forget(key: string): void {
    this.#results.delete(key);
  }
}
