import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../src/back-off.ts';
import type { DutyKind } from '../../src/ledger/area-types.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

/**
 * Works on a duty until it is complete or `signal` aborts because this peer no longer has it. Another peer may already
 * have started or even completed the work. If the worker rejects, it is retried.
 */
export type DutyWorker = (duty: Duty, signal: AbortSignal) => Promise<void>;
export type DutyWorkers = { readonly [Kind in DutyKind]: DutyWorker };

const RETRY: BackOff = { firstMs: 1_000, maxMs: 60_000 };

type Running = { readonly stop: AbortController };

/** Runs one worker for each of this peer's duties. */
export class Duties {
  readonly #workers: DutyWorkers;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #setbacks: Setbacks | undefined;
  readonly #running = new Map<string, Running>();

  constructor(workers: DutyWorkers, tasks: Tasks, log: Logger, setbacks?: Setbacks) {
    this.#setbacks = setbacks;
    this.#workers = workers;
    this.#tasks = tasks;
    this.#log = log;
  }

  /** Starts workers for new duties and cancels those no longer listed. */
  follow(duties: readonly Duty[]): void {
    const wanted = new Map(duties.map((duty) => [duty.key, duty]));
    for (const [key, { stop }] of this.#running) {
      if (wanted.has(key)) continue;
      stop.abort();
      this.#running.delete(key);
    }
    for (const [key, duty] of wanted) {
      if (this.#running.has(key)) continue;
      const stop = new AbortController();
      this.#running.set(key, { stop });
      this.#tasks.run(`duty ${duty.kind}`, () => this.#work(duty, stop.signal));
    }
  }

  close(): void {
    this.follow([]);
  }

  /** A duty only ends when the ledger stops listing it. Until then, the worker is rerun with exponential backoff. */
  async #work(duty: Duty, signal: AbortSignal): Promise<void> {
    const worker: DutyWorker = this.#workers[duty.kind];
    for (let runs = 1; !signal.aborted; runs += 1) {
      const waitMs = backOffMs(RETRY, runs, Math.random());
      try {
        await worker(duty, signal);
        if (!signal.aborted) this.#setbacks?.succeeded(duty);
      } catch (err) {
        if (signal.aborted) return;
        this.#log.warn({ duty: duty.key, retryMs: waitMs, err }, 'duty failed');
        this.#setbacks?.failed(duty, err);
      }
      await pause(waitMs, signal);
    }
  }
}
