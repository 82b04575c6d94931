import { onGrid } from './timers.ts';

/** One timer for many loops of the same period, so that the process wakes once for all of them. */
export class Metronome {
  readonly #periodMs: number;
  readonly #waiting = new Set<() => void>();
  #isRunning = false;

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  /** Calls `wake` once, at the next beat, unless the result is disposed of first. */
  next(wake: () => void): Disposable {
    this.#waiting.add(wake);
    this.#start();
    return { [Symbol.dispose]: () => void this.#waiting.delete(wake) };
  }

  #start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    setTimeout(() => this.#beat(), onGrid(this.#periodMs)).unref();
  }

  #beat(): void {
    const due = [...this.#waiting];
    this.#waiting.clear();
    this.#isRunning = false;
    if (due.length > 0) this.#start();
    for (const wake of due) wake();
  }
}
