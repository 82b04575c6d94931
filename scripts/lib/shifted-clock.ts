import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Longer than a process keeps its last reading of the file. */
const NOTICED_MS = 50;

/**
 * Moves the clocks of running agents. Only JavaScript is affected: timers, the uptime, OpenSSL, other programs and
 * all files but blobs keep the true time.
 */
export class ShiftedClock {
  /** The environment of each agent or command that follows this clock. */
  readonly env: Readonly<Record<string, string>>;
  readonly #file: string;
  readonly #shifts = { wallMs: 0, monoMs: 0, moves: [] as { at: number; wallMs: number }[] };

  /** @param file a new file in a folder that exists by the first move */
  constructor(file: string) {
    this.#file = file;
    this.env = {
      NODE_OPTIONS: `--require "${join(import.meta.dirname, 'shifted-clock.cjs')}"`,
      LAB_CLOCK_FILE: file,
    };
  }

  now(): number {
    return Date.now() + this.#shifts.wallMs;
  }

  /** Changes only the date, as if someone had set the clock. */
  async moveDate(ms: number): Promise<void> {
    this.#shifts.wallMs += ms;
    this.#shifts.moves.push({ at: Date.now(), wallMs: this.#shifts.wallMs });
    writeFileSync(`${this.#file}.new`, JSON.stringify(this.#shifts));
    renameSync(`${this.#file}.new`, this.#file);
    await sleep(NOTICED_MS);
  }

  /** Also counts as running time. Work that is under way may time out, so the cluster should be idle. */
  async pass(ms: number): Promise<void> {
    this.#shifts.monoMs += ms;
    await this.moveDate(ms);
  }
}
