import { availableParallelism } from 'node:os';
import { Semaphore } from '../lib/waiting/semaphore.ts';

/** After this time, a dyno that is still booting stops counting toward the limit. */
const BOOT_MS = 5_000;

/**
 * Limits how many dynos are in one stage of their start. More would slow down all of them and the agent too. Other peers could
 * then declare this one dead just as it takes over a lost host's dynos.
 */
export class BootTurns {
  readonly #turns: Semaphore;
  readonly #ends = new Map<string, () => void>();
  readonly #turnMs: number;

  constructor(atOnce: number = Math.max(4, 2 * availableParallelism()), turnMs: number = BOOT_MS) {
    this.#turnMs = turnMs;
    this.#turns = new Semaphore(atOnce);
  }

  /** Resolves when the turn begins. It ends with `done`, or after `turnMs`, so the queue always moves. */
  async begin(key: string, signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const boot = async (): Promise<void> => {
      const ended = Promise.withResolvers<void>();
      const timer = setTimeout(ended.resolve, this.#turnMs).unref();
      this.#ends.set(key, ended.resolve);
      resolve();
      await ended.promise;
      clearTimeout(timer);
      this.#ends.delete(key);
    };
    this.#turns.run(signal, boot).catch(reject);
    await promise;
  }

  done(key: string): void {
    this.#ends.get(key)?.();
  }
}
