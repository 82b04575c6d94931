import type { Roster } from '../io/roster.ts';
import type { Connection } from '../router-core.ts';
import type { Predecessor } from './succession.ts';
import type { Workers } from '../workers/workers.ts';

/** Time to flush the last messages before exiting. */
export const EXIT_AFTER_MS = 50;

/** Dynos restart daily, so their database connections end before a replaced router does. */
const RETIRED = { lookMs: 10_000, graceMs: 30_000, lifeMsMax: 30 * 3_600_000 } as const;

type Parts = {
  readonly predecessor: Predecessor | null;
  readonly workers: Workers;
  readonly connections: Roster<Connection>;
  readonly stopAccepting: () => void;
  readonly beforeExit: () => void;
};

/** Ends a router process: soon after a shutdown, or with its last connection after a replacement. */
export class Ending {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Leaves idle connections open, because closing one could race with its next request. */
  retire(): void {
    this.#parts.workers.end({ t: 'retire' });
    this.#parts.stopAccepting();
    setTimeout(() => this.shutdown(RETIRED.graceMs), RETIRED.lifeMsMax);
    setInterval(() => {
      if (!this.#isBusy && this.#parts.predecessor?.isRunning !== true) this.shutdown(0);
    }, RETIRED.lookMs);
  }

  /** Stops accepting connections, gives requests up to `graceMs` to finish, then exits. */
  shutdown(graceMs: number): void {
    this.#parts.predecessor?.send({ t: 'shutdown', graceMs });
    this.#parts.workers.end({ t: 'shutdown', graceMs });
    this.#parts.stopAccepting();
    const deadline = performance.now() + graceMs;
    const check = (): void => {
      this.#parts.connections.each((connection) => {
        if (connection.isIdle) connection.destroy();
      });
      if (this.#isBusy && performance.now() < deadline) return;
      this.#parts.beforeExit();
      setTimeout(() => process.exit(0), EXIT_AFTER_MS);
    };
    setInterval(check, 20);
    check();
  }

  /** Without the successor, no more route tables arrive. */
  onSuccessorExit(): void {
    this.shutdown(RETIRED.graceMs);
  }

  get #isBusy(): boolean {
    return this.#parts.connections.size > 0 || this.#parts.workers.count > 0;
  }
}
