import { uptime } from 'node:os';
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import type { Logger } from 'pino';
import type { DiskFact } from '../../src/facts.ts';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import type { View } from '../../src/ledger/view.ts';
import { addSample, NO_HISTORY, sampleOf, TICK_SECONDS, type History } from '../../src/metrics/history.ts';
import type { Reading } from '../../src/metrics/reading.ts';
import { pause } from '../lib/waiting/pause.ts';
import { loadHistory, saveHistory } from './history-file.ts';
import { findSensors, readHost } from './read-host.ts';

const TICKS_PER_MINUTE = 60 / TICK_SECONDS;
/** Rare, to spare SD cards. A crash loses the history since the last save. */
const SAVE_EVERY_TICKS = 15 * TICKS_PER_MINUTE;
/** Node's default would wake an idle agent 100 times a second. */
const DELAY_PROBE_MS = 200;

export type RecorderParts = {
  readonly path: string;
  readonly router: Pick<RouterHandle, 'counts'>;
  readonly usage: { byApp(): Promise<Reading['usage']> };
  readonly disk: () => DiskFact | undefined;
  readonly view: () => View;
  readonly log: Logger;
};

/** Measures this peer and keeps its history. */
export class Recorder {
  readonly #parts: RecorderParts;
  readonly #sensors = findSensors();
  readonly #delay = monitorEventLoopDelay({ resolution: DELAY_PROBE_MS });
  /** The longest time between two probes, for each tick of the last minute. */
  #delaysNs: readonly number[] = [];
  #history = NO_HISTORY;

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  get history(): History {
    return this.#history;
  }

  async read(): Promise<Reading> {
    const { router, usage, disk, view } = this.#parts;
    const { known, waiting, quarantined } = view();
    const delayMs = Math.max(this.#delay.max, ...this.#delaysNs) / 1e6 - DELAY_PROBE_MS;
    return {
      host: await readHost(disk(), await this.#sensors),
      router: await router.counts(),
      usage: await usage.byApp(),
      ledger: { known, waiting, quarantined: quarantined.size },
      agent: {
        rssBytes: process.memoryUsage.rss(),
        busySeconds: performance.eventLoopUtilization().active / 1_000,
        delaySecondsMax: Math.max(0, delayMs) / 1_000,
      },
    };
  }

  /** Records until `signal` aborts, then saves the history. */
  async run(signal: AbortSignal): Promise<void> {
    const { path, log } = this.#parts;
    this.#history = await loadHistory(path, log);
    this.#delay.enable();
    await this.#record(signal);
    this.#delay.disable();
    await saveHistory(path, this.#history, log);
  }

  async #record(signal: AbortSignal): Promise<void> {
    const { path, router, log } = this.#parts;
    let counts = await router.counts();
    // Unlike the monotonic clock, the uptime includes the time that a laptop sleeps.
    let from = uptime();
    for (let ticks = 1; ; ticks += 1) {
      await pause(Math.max(1, from + TICK_SECONDS - uptime()) * 1_000, signal);
      if (signal.aborted) return;
      const to = uptime();
      try {
        const reading = await this.read();
        const seconds = Math.max(1, Math.round((to - from) * 10) / 10);
        this.#history = addSample(this.#history, sampleOf(counts, reading, seconds));
        counts = reading.router ?? counts;
        from = to;
      } catch (err) {
        log.warn({ err }, 'cannot measure this host');
      }
      this.#delaysNs = [...this.#delaysNs, this.#delay.max].slice(-TICKS_PER_MINUTE);
      this.#delay.reset();
      if (ticks % SAVE_EVERY_TICKS === 0) await saveHistory(path, this.#history, log);
    }
  }
}
