/** Targets that are temporarily excluded from routing. */
export class Ejections<Key> {
  readonly #timers = new Map<Key, NodeJS.Timeout>();

  has(key: Key): boolean {
    return this.#timers.has(key);
  }

  /** Ejects `key` for `ms` from now, replacing any earlier ejection. Calls `onEnd` when it expires. */
  add(key: Key, ms: number, onEnd: () => void): void {
    clearTimeout(this.#timers.get(key));
    const timer = setTimeout(() => {
      this.#timers.delete(key);
      onEnd();
    }, ms);
    timer.unref();
    this.#timers.set(key, timer);
  }
}
