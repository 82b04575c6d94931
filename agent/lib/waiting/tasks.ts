import type { Logger } from 'pino';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';

/** Tracks background tasks and logs their failures by name. `settled` waits for all of them to finish. */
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
        this.#setbacks?.succeeded({ kind: 'task', key: name });
      } catch (err) {
        this.#log.error({ task: name, err }, 'task failed');
        this.#setbacks?.failed({ kind: 'task', key: name }, err);
      }
    })();
    this.#running.add(task);
    void task.finally(() => this.#running.delete(task));
  }

  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}
