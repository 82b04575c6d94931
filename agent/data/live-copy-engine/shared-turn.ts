import { setImmediate } from 'node:timers/promises';
import type { Semaphore } from '../../lib/waiting/semaphore.ts';
import type { FileThread } from './file-thread.ts';

const NEVER = new AbortController().signal;

/** Lets the short calls of many feeds share one turn, and one wake-up of their thread. */
export class SharedTurn {
  readonly #thread: FileThread;
  readonly #turns: Semaphore;
  readonly #calls: (() => Promise<void>)[] = [];

  constructor(thread: FileThread, turns: Semaphore) {
    this.#thread = thread;
    this.#turns = turns;
  }

  run<T>(call: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    if (this.#calls.push(() => call().then(resolve, reject)) === 1) void this.#take();
    return promise;
  }

  async #take(): Promise<void> {
    await setImmediate();
    await this.#turns.run(NEVER, () => Promise.all(this.#thread.together(this.#calls.splice(0))));
  }
}
