import type { Logger } from 'pino';
import { backOffMs } from '../../../src/back-off.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { MirrorFeed } from '../../../src/interfaces/mirrors.ts';
import { REST_MS, type FeedPlan } from '../../../src/data/live-copies/plan-feeds.ts';
import { PROBLEM_LENGTH_MAX } from '../../../src/lib/reports/replica.ts';
import type { JobProgress, MirrorFact } from '../../../src/lib/reports/mirror.ts';
import { secondsLeft } from '../../../src/lib/text/time-left.ts';
import { Changes } from '../../lib/waiting/changes.ts';
import { onGrid } from '../../lib/waiting/timers.ts';
import { NEWER_COPY } from './feed-counts.ts';

const AGAIN = { firstMs: 500, maxMs: 15_000 };
/** A shorter round reports no progress, which keeps a healthy mirror out of the news. */
const LONG_MS = 3_000;
/** The first attempt often fails because the holder has not seen the latest op yet. */
const FAILURES_QUIET = 2;
const LARGE_BYTES = 16 * 1024 ** 2;
const MEASURE_EVERY_MS = 10 * 60_000;

type Request = PromiseWithResolvers<void> & { readonly isStopped: boolean };

/** Wakes each loop that waits after an idle round. Rounds share a heartbeat only if they begin together. */
const idleWakes = new Set<() => void>();
let idleTimer: NodeJS.Timeout | null = null;

/** Sends one feed's rounds: at the pace that the engine suggests, and at once on request. */
export class FeedLoop {
  readonly plan: FeedPlan;
  mayUseReserve = false;
  readonly #log: Logger;
  readonly #measure: () => Promise<number>;
  readonly #changes = new Changes();
  readonly #end = new AbortController();
  readonly #requests: Request[] = [];
  #confirmedAt: number | null = null;
  #startedAt = Infinity;
  #sentBytes = 0;
  #heldBytes = 0;
  #failures = 0;
  #problem = '';
  #isAhead = false;
  #neededBytes: number | null = null;
  /** Undefined until the measuring has begun. */
  #totalBytes: number | null | undefined;
  #measuredAt = -Infinity;
  #mayHaveGrown = true;

  /** @param measure gives the bytes of all its volumes */
  constructor(plan: FeedPlan, log: Logger, measure: () => Promise<number>) {
    this.#measure = measure;
    this.plan = plan;
    this.#log = log.child({ peer: plan.to, volumes: plan.parts.map(({ volume }) => volume) });
  }

  /** Counts from the start of the last confirmed round. Null before the first. */
  get ageMs(): number | null {
    return this.#confirmedAt === null ? null : performance.now() - this.#confirmedAt;
  }

  /** In the current or last round. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Of a large first round. */
  get progress(): JobProgress | null {
    const [totalBytes, skippedBytes] = [this.#totalBytes, this.#heldBytes];
    if (this.#confirmedAt !== null || totalBytes == null) return null;
    const doneBytes = Math.min(totalBytes, skippedBytes + this.#sentBytes);
    const elapsedMs = performance.now() - this.#startedAt;
    return {
      doneBytes,
      totalBytes,
      secondsLeft: secondsLeft({ doneBytes, totalBytes, elapsedMs, skippedBytes }),
    };
  }

  get fact(): Omit<MirrorFact, 'copy'> {
    const { progress } = this;
    return {
      ...(performance.now() - this.#startedAt >= LONG_MS && { sentBytes: this.#sentBytes }),
      ...(progress && { totalBytes: progress.totalBytes, copiedBytes: progress.doneBytes }),
      ...(progress?.secondsLeft != null && { secondsLeft: progress.secondsLeft }),
      ...(this.#neededBytes !== null && this.#isSizeFresh() && { neededBytes: this.#neededBytes }),
      ...(this.#failures > FAILURES_QUIET && {
        problem: this.#problem.slice(0, PROBLEM_LENGTH_MAX),
        ...(this.#isAhead && { isAhead: true }),
      }),
    };
  }

  /** Settles with a round that begins after this call. */
  async round(isStopped: boolean): Promise<void> {
    this.#end.signal.throwIfAborted();
    const request = { ...Promise.withResolvers<void>(), isStopped };
    this.#requests.push(request);
    this.#changes.announce();
    return request.promise;
  }

  end(): void {
    this.#end.abort(
      new PlatformError('unavailable', 'The copying has ended, because the volume or its agent changed'),
    );
    for (const { reject } of this.#requests.splice(0)) reject(this.#end.signal.reason);
    this.#changes.announce();
  }

  async run(open: () => MirrorFeed): Promise<void> {
    const { signal } = this.#end;
    await using feed = open();
    while (!signal.aborted) {
      const restMs = await this.#send(feed, this.#requests.splice(0));
      let isDue = false;
      const wake = (): void => {
        isDue = true;
        this.#changes.announce();
      };
      const isIdle = restMs === REST_MS && this.#sentBytes === 0 && this.#failures === 0;
      if (isIdle) idleWakes.add(wake);
      idleTimer ??= planIdleRounds();
      await this.#changes.when(() => isDue || signal.aborted || this.#requests.length > 0, {
        withinMs: isIdle ? Infinity : restMs,
      });
      idleWakes.delete(wake);
    }
  }

  /** The size tells which other host could take the mirror. Never rejects. */
  async measureNeed(): Promise<void> {
    if (performance.now() - this.#measuredAt < MEASURE_EVERY_MS) return;
    this.#measuredAt = performance.now();
    // A walk would keep an idle disk awake.
    if (!this.#mayHaveGrown && this.#neededBytes !== null) return;
    this.#mayHaveGrown = false;
    this.#neededBytes = await this.#measure().catch(() => null);
  }

  /** A first copy has no age, so only the total shows how far behind it is. */
  async #onProgress(bytes: number, heldBytes: number): Promise<void> {
    [this.#sentBytes, this.#heldBytes] = [bytes, heldBytes];
    if (this.#confirmedAt !== null || this.#totalBytes !== undefined || bytes < LARGE_BYTES) return;
    this.#totalBytes = null;
    this.#totalBytes = await this.#measure().catch(() => null);
  }

  #isSizeFresh(): boolean {
    return performance.now() - this.#measuredAt < 2 * MEASURE_EVERY_MS;
  }

  /** Returns the wait before the next round. */
  async #send(feed: MirrorFeed, requests: readonly Request[]): Promise<number> {
    const { signal } = this.#end;
    [this.#startedAt, this.#sentBytes, this.#heldBytes] = [
      performance.now(),
      0,
      this.#heldBytes + this.#sentBytes,
    ];
    try {
      const result = await feed.round({
        isStopped: requests.some(({ isStopped }) => isStopped),
        mayUseReserve: this.mayUseReserve,
        signal,
        ...(requests.length === 0 && { unlessIdle: () => Promise.resolve() }),
        onProgress: (bytes, heldBytes = 0) => void this.#onProgress(bytes, heldBytes),
      });
      this.#log.debug({ ...result, tookMs: Math.round(performance.now() - this.#startedAt) }, 'mirror round');
      [this.#confirmedAt, this.#failures] = [this.#startedAt, 0];
      for (const { resolve } of requests) resolve();
      return result.restMs;
    } catch (err) {
      const problem = messageOf(err);
      if (!signal.aborted && (this.#failures === 0 || problem !== this.#problem))
        this.#log.info({ err }, 'mirror round failed');
      [this.#problem, this.#failures] = [problem, this.#failures + 1];
      this.#isAhead = err instanceof PlatformError && err.resource === NEWER_COPY;
      const error =
        err instanceof PlatformError ? err : new PlatformError('unavailable', problem, { cause: err });
      for (const { reject } of requests) reject(error);
      if (error.code === 'disk_full') void this.measureNeed();
      return backOffMs(AGAIN, this.#failures, Math.random());
    } finally {
      this.#startedAt = Infinity;
      this.#mayHaveGrown ||= this.#sentBytes > 0 || this.#failures > 0;
    }
  }
}

function planIdleRounds(): NodeJS.Timeout | null {
  if (idleWakes.size === 0) return null;
  return setTimeout(() => {
    idleTimer = planIdleRounds();
    for (const wake of idleWakes) wake();
  }, onGrid(REST_MS)).unref();
}
