/*
 * Each peer keeps the history of its own host, router and dynos. Samples are numbered by tick and requested by age, so
 * peers can add them up without comparing clocks.
 */
import { z } from 'zod';
import { METRICS_RANGES, type MetricsRange, type Moment } from './series-types.ts';
import { hostShape, rowsShape, type Reading } from './reading.ts';
import { addRows, countsBetween, type RouterCounts, type Row } from './request-counts.ts';

export const TICK_SECONDS = 10;
const FINE_TICKS = 3_600 / TICK_SECONDS;
const TICKS_PER_COARSE = METRICS_RANGES['24h'].stepSeconds / TICK_SECONDS;

/** An app's row in a sample: MiB-seconds of memory, CPU seconds, then the request counts if there were requests. */
export const APP_ROW = { memory: 0, cpu: 1, counts: 2 } as const;

export const sampleShape = z.object({ seconds: z.number().positive(), host: hostShape, apps: rowsShape });
export type Sample = z.infer<typeof sampleShape>;

/** One sample per step, oldest first. Null where the agent was not running. */
export type Samples = readonly (Sample | null)[];

const tierShape = z.array(z.object({ at: z.number(), sample: sampleShape })).readonly();
type Tier = z.infer<typeof tierShape>;

export const historyShape = z.object({ tick: z.number(), fine: tierShape, coarse: tierShape });
export type History = z.infer<typeof historyShape>;
export const NO_HISTORY: History = { tick: 0, fine: [], coarse: [] };

/** Sums up the `seconds` that ended with `reading`. `before` holds the router's previous counts. */
export function sampleOf(
  before: RouterCounts | null,
  { host, router, usage }: Reading,
  seconds: number,
): Sample {
  const apps: Record<string, Row> = {};
  for (const app of Object.keys({ ...usage, ...router?.apps })) {
    const { memoryMiB, cpu } = usage[app] ?? { memoryMiB: 0, cpu: 0 };
    const counts = before === null || router === null ? [] : countsBetween(before, router, app);
    if (memoryMiB === 0 && counts.length === 0) continue;
    apps[app] = [
      Math.round(memoryMiB * seconds),
      Math.round(cpu * seconds * 100) / 100,
      ...counts.map(Math.round),
    ];
  }
  return { seconds, host, apps };
}

export function addSample(history: History, sample: Sample): History {
  const tick = history.tick + Math.max(1, Math.round(sample.seconds / TICK_SECONDS));
  return {
    tick,
    fine: addToTier(history.fine, tick, sample, FINE_TICKS),
    coarse: addToTier(
      history.coarse,
      Math.floor(tick / TICKS_PER_COARSE),
      sample,
      METRICS_RANGES['24h'].points,
    ),
  };
}

/** The samples of a range, with the rows of the given apps only. */
export function samplesIn(
  { tick, fine, coarse }: History,
  range: MetricsRange,
  apps: readonly string[],
): Samples {
  const { stepSeconds, points } = METRICS_RANGES[range];
  const [tier, last, perPoint] =
    range === '24h'
      ? [coarse, Math.floor(tick / TICKS_PER_COARSE), 1]
      : [fine, tick, stepSeconds / TICK_SECONDS];
  const samples = Array.from({ length: points }, (): Sample | null => null);
  const wanted = new Set(apps);
  for (const { at, sample } of tier) {
    const point = points - 1 - Math.floor((last - at) / perPoint);
    if (point < 0) continue;
    const rows = Object.entries(sample.apps).filter(([app]) => wanted.has(app));
    samples[point] = merge(samples[point] ?? null, { ...sample, apps: Object.fromEntries(rows) });
  }
  return samples;
}

export const momentShape = z.object({
  boot: z.string().nullable(),
  uptimeSeconds: z.number(),
  wallMs: z.number(),
});

/**
 * Leaves a gap for the time since the history was saved. The kernel's uptime measures it. Only the wall clock spans a
 * reboot; it may widen the gap, but never makes it shorter than the uptime.
 */
export function resumeHistory(history: History, saved: Moment, now: Moment): History {
  const seconds =
    now.boot === saved.boot && now.uptimeSeconds >= saved.uptimeSeconds
      ? now.uptimeSeconds - saved.uptimeSeconds
      : Math.max(now.uptimeSeconds, (now.wallMs - saved.wallMs) / 1_000);
  return { ...history, tick: history.tick + Math.round(seconds / TICK_SECONDS) };
}

function addToTier(tier: Tier, at: number, sample: Sample, length: number): Tier {
  const last = tier.at(-1);
  const older = tier.filter((entry) => entry.at < at && entry.at > at - length);
  return [...older, { at, sample: merge(last?.at === at ? last.sample : null, sample) }];
}

/** Averages the load, which changes quickly. The host's other figures are those of the later sample. */
function merge(earlier: Sample | null, later: Sample): Sample {
  if (earlier === null) return later;
  const seconds = earlier.seconds + later.seconds;
  const load = (earlier.host.load * earlier.seconds + later.host.load * later.seconds) / seconds;
  const apps = { ...earlier.apps };
  for (const [app, row] of Object.entries(later.apps)) apps[app] = addRows(apps[app] ?? [], row);
  return { seconds, host: { ...later.host, load }, apps };
}
