import type { Logger } from 'pino';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';

/**
 * Tracks reactions to single events. Nothing repeats them, so one failure reaches the doctor. Work that must happen is a
 * chore instead: see agent/lib/chores/.
 */
export class Tasks {
  readonly #log: Logger;
  readonly #setbacks: Setbacks | undefined;
  readonly #running = new Set<Promise<void>>();

  constructor(log: Logger, setbacks?: Setbacks) {
    this.#setbacks = setbacks;
    this.#log = log;
  }

  run(name: string, work: () => Promise<unknown>): void {
    const task = (async () => {
      try {
        await work();
        this.#setbacks?.succeeded({ kind: 'reaction', key: name });
      } catch (err) {
        this.#log.error({ task: name, err }, 'task failed');
        this.#setbacks?.failed({ kind: 'reaction', key: name }, err);
      }
    })();
    this.#running.add(task);
    void task.finally(() => this.#running.delete(task));
  }

  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}
