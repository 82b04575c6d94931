import { once } from 'node:events';
import { uptime } from 'node:os';
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import type { Logger } from 'pino';
import type { DiskFact } from '../../../src/facts.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { View } from '../../../src/ledger/view.ts';
import {
  addSample,
  NO_HISTORY,
  sampleOf,
  TICK_SECONDS,
  type History,
} from '../../../src/monitoring/metrics/history.ts';
import type { Reading } from '../../../src/monitoring/metrics/reading.ts';
import type { RouterCounts, Row } from '../../../src/monitoring/metrics/request-counts.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import { loadHistory, saveHistory } from './history-file.ts';
import { findSensors, readHost } from './read-host.ts';

const TICKS_PER_MINUTE = 60 / TICK_SECONDS;
/** Rare, to spare SD cards. A crash loses the history since the last save. */
const SAVE_EVERY_TICKS = 15 * TICKS_PER_MINUTE;
/** Node's default would wake an idle agent 100 times a second. */
const DELAY_PROBE_MS = 200;
/** Even five wake-ups a second are many, so the probe runs only while someone asks for readings. */
const PROBED_TICKS = 60 * TICKS_PER_MINUTE;
const FINISH_MS_MAX = 2_000;

export type RecorderParts = {
  readonly path: string;
  readonly router: Pick<RouterHandle, 'counts'>;
  readonly usage: {
    byApp(): Promise<Reading['usage']>;
    takePeaks(): Readonly<Record<string, Row>>;
    readonly hasNewKill: boolean;
  };
  readonly disk: () => DiskFact | undefined;
  readonly view: () => View;
  readonly chores: Chores;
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
  #ticks = 0;
  #savesAtTick = SAVE_EVERY_TICKS;
  #maySaveEarlyAtTick = 0;
  #probesUntilTick = 0;
  #counts: RouterCounts | null = null;
  /** Unlike the monotonic clock, the uptime includes the time that a laptop sleeps. */
  #sampledAt = 0;
  #measuring: KeptChore | null = null;

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  get history(): History {
    return this.#history;
  }

  read(): Promise<Reading> {
    this.#probesUntilTick = this.#ticks + PROBED_TICKS;
    this.#delay.enable();
    return this.#measure();
  }

  async #measure(): Promise<Reading> {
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
    const { path, router, chores, log } = this.#parts;
    this.#history = await loadHistory(path, log);
    this.#counts = await router.counts();
    this.#sampledAt = uptime();
    this.#measuring = chores.keep({
      name: 'measure this host',
      firstMs: TICK_SECONDS * 1_000,
      everyMs: () => Math.max(1, Math.round(this.#sampledAt + TICK_SECONDS - uptime())) * 1_000,
      retry: { firstMs: 1_000, maxMs: TICK_SECONDS * 1_000 },
      run: () => this.#record(),
    });
    if (!signal.aborted) await once(signal, 'abort');
    await this.finish();
    this.#delay.disable();
    await saveHistory(path, this.#history, log);
  }

  /** Takes a last sample, of the time since the latest tick. Call it while the router can still give its counts. */
  async finish(): Promise<void> {
    const measuring = this.#measuring;
    if (measuring === null) return;
    this.#measuring = null;
    const recording = measuring
      .stop()
      .then(() => this.#record())
      .catch((err: unknown) => this.#parts.log.warn({ err }, 'cannot record the last metrics'));
    await unlessLate(recording, FINISH_MS_MAX);
  }

  async #record(): Promise<void> {
    const { path, usage, log } = this.#parts;
    const now = uptime();
    const reading = await this.#measure();
    const seconds = Math.max(1, Math.round((now - this.#sampledAt) * 10) / 10);
    // A host that is short of memory may crash next. A crash loop must not wear the disk, though.
    const savesEarly = usage.hasNewKill && this.#ticks >= this.#maySaveEarlyAtTick;
    this.#history = addSample(this.#history, sampleOf(this.#counts, reading, seconds, usage.takePeaks()));
    this.#counts = reading.router ?? this.#counts;
    this.#sampledAt = now;
    this.#ticks += 1;
    this.#delaysNs = [...this.#delaysNs, this.#delay.max].slice(-TICKS_PER_MINUTE);
    if (this.#ticks > this.#probesUntilTick) this.#delay.disable();
    this.#delay.reset();
    if (!savesEarly && this.#ticks < this.#savesAtTick) return;
    this.#savesAtTick = this.#ticks + SAVE_EVERY_TICKS;
    if (savesEarly) this.#maySaveEarlyAtTick = this.#savesAtTick;
    await saveHistory(path, this.#history, log);
  }
}
