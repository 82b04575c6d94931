import type { Logger } from 'pino';
import {
  hangOf,
  HUNG_MS,
  stepProgress,
  type Hang,
  type Progress,
} from '../../../../src/network/routing/hang.ts';
import type { Hello } from './router-greeting.ts';
import { routerPids, vitalsOf, type RouterPid } from './router-pids.ts';

type Watched = RouterPid & { progress?: Progress; isKilled?: true };

const WHY: Readonly<Record<Hang, string>> = {
  stuck: `it was stopped or blocked for ${HUNG_MS / 1_000} s`,
  looping: `it computed for ${HUNG_MS / 1_000} s without reading any input`,
};

/**
 * Kills router processes that hang. The rest follows as after a crash: the agent starts a new primary, a primary starts a
 * new worker, and the clients of a replaced router connect again.
 */
export class HangWatch {
  readonly #dir: string;
  readonly #log: Logger;
  #watched: readonly Watched[] = [];
  #primary: Pick<Hello, 'pid' | 'processes'> | null = null;

  constructor(dir: string, log: Logger) {
    this.#dir = dir;
    this.#log = log;
  }

  /** Names the router that the agent is connected to. */
  follow(primary: Pick<Hello, 'pid' | 'processes'>): void {
    this.#primary = primary;
  }

  /** Call every `LOOK_MS`. */
  look(): void {
    try {
      this.#findMissing();
      this.#watched = this.#watched.filter((each) => this.#examine(each));
    } catch (err) {
      this.#log.warn({ err }, 'cannot check whether the router hangs');
    }
  }

  #findMissing(): void {
    const known = this.#watched;
    const serving = known.filter((each) => this.#roleOf(each) !== 'earlier');
    if (serving.length >= (this.#primary?.processes ?? 1)) return;
    this.#watched = routerPids(this.#dir).map(
      (found) => known.find(({ pid, start }) => pid === found.pid && start === found.start) ?? found,
    );
  }

  /** Returns false once the process has exited. */
  #examine(watched: Watched): boolean {
    const vitals = vitalsOf(watched);
    if (vitals === null) return false;
    watched.progress = stepProgress(watched.progress, vitals);
    const hang = hangOf(watched.progress);
    // A process that waits for a disk exits only once that answers.
    if (hang === null || watched.isKilled === true) return true;
    watched.isKilled = true;
    process.kill(watched.pid, 'SIGKILL');
    this.#log.warn(
      { pid: watched.pid, role: this.#roleOf(watched), why: WHY[hang] },
      'killed a hung router process',
    );
    return true;
  }

  #roleOf({ pid, parent }: RouterPid): 'primary' | 'worker' | 'earlier' {
    if (pid === this.#primary?.pid) return 'primary';
    return parent === this.#primary?.pid ? 'worker' : 'earlier';
  }
}
