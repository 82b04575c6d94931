/*
 * Each peer keeps the history of its own host, router and dynos. Samples are numbered by tick and requested by age, so
 * peers can add them up without comparing clocks. As samples age, they merge into longer ones, which keep their peaks.
 */
import { dequal } from 'dequal';
import { z } from 'zod';
import { METRICS_RANGES, type MetricsRange, type Moment } from './series-types.ts';
import { hostShape, rowsShape, type Reading } from './reading.ts';
import { addRows, countsBetween, type RouterCounts, type Row } from './request-counts.ts';
import { higherPeaks, maxRows, peaksOf } from './peaks.ts';

export const TICK_SECONDS = 10;
/** Samples that have left a range merge into steps of the next one. The longest comes first. */
const MERGES = [
  { afterTicks: ticksIn('24h'), ticks: ticksPerPoint('7d') },
  { afterTicks: ticksIn('1h'), ticks: ticksPerPoint('24h') },
  { afterTicks: ticksIn('10m'), ticks: ticksPerPoint('1h') },
];
/** A host without a battery for its clock starts in 1970. */
const SET_CLOCK_MS_MIN = Date.UTC(2000);

/** An app's row in a sample: MiB-seconds of memory, CPU seconds, then the request counts if there were requests. */
export const APP_ROW = { memory: 0, cpu: 1, counts: 2 } as const;

export const HOST_PEAKS = ['load', 'memoryUsedMiB', 'diskUsedMiB', 'celsius'] as const;

export const sampleShape = z.object({
  seconds: z.number().positive(),
  host: hostShape,
  apps: rowsShape,
  /** By app. Read them with `peaksOf`. */
  peaks: rowsShape.optional(),
  /** In the order of `HOST_PEAKS`. Only merged samples have them. */
  hostPeaks: z.array(z.number()).readonly().optional(),
});
export type Sample = z.infer<typeof sampleShape>;

/** One sample per step, oldest first. Null where the agent was not running. */
export type Samples = readonly (Sample | null)[];

/** A sample as it is kept. Thousands of short arrays would take several times the memory of their text. */
type Entry = Omit<Sample, 'apps' | 'peaks'> & {
  /** The tick. For a merged sample, it is the middle of its step. */
  readonly at: number;
  readonly apps: readonly string[];
  /** JSON: the rows of `apps`, and then their peaks. */
  readonly rows: string;
};

export type History = { readonly tick: number; readonly entries: readonly Entry[] };
export const NO_HISTORY: History = { tick: 0, entries: [] };

/** Sums up the `seconds` that ended with `reading`. `before` holds the router's previous counts. */
export function sampleOf(
  before: RouterCounts | null,
  { host, router, usage }: Reading,
  seconds: number,
  peaks: Readonly<Record<string, Row>> = {},
): Sample {
  const apps: Record<string, Row> = {};
  for (const app of Object.keys({ ...usage, ...router?.apps, ...peaks })) {
    const { memoryMiB, cpu } = usage[app] ?? { memoryMiB: 0, cpu: 0 };
    const counts = before === null || router === null ? [] : countsBetween(before, router, app);
    if (memoryMiB === 0 && counts.length === 0 && !(app in peaks)) continue;
    apps[app] = [
      Math.round(memoryMiB * seconds),
      Math.round(cpu * seconds * 100) / 100,
      ...counts.map(Math.round),
    ];
  }
  return { seconds, host, apps, peaks };
}

export function addSample(history: History, sample: Sample): History {
  const tick = history.tick + Math.max(1, Math.round(sample.seconds / TICK_SECONDS));
  const entries: Entry[] = [];
  for (const entry of [...history.entries, packSample(tick, sample)]) {
    const at = settledAt(entry.at, tick);
    if (tick - at >= ticksIn('7d')) continue;
    const earlier = entries.at(-1)?.at === at ? entries.pop() : undefined;
    const next = earlier ? packSample(at, merge(unpackSample(earlier), unpackSample(entry))) : entry;
    // Neighbours share one list of apps.
    const before = entries.at(-1)?.apps;
    const apps = before && dequal(before, next.apps) ? before : next.apps;
    entries.push(next.at === at && next.apps === apps ? next : { ...next, at, apps });
  }
  return { tick, entries };
}

/** The samples of a range, with the rows of the given apps only. */
export function samplesIn({ tick, entries }: History, range: MetricsRange, apps: readonly string[]): Samples {
  const { points } = METRICS_RANGES[range];
  const samples = Array.from({ length: points }, (): Sample | null => null);
  const wanted = new Set(apps);
  for (const entry of entries) {
    const point = points - 1 - Math.floor((tick - entry.at) / ticksPerPoint(range));
    if (point >= 0) samples[point] = merge(samples[point] ?? null, unpackSample(entry, wanted));
  }
  return samples;
}

export function hostPeaksOf({ host, hostPeaks }: Sample): Row {
  return hostPeaks ?? HOST_PEAKS.map((field) => host[field] ?? 0);
}

export function packSample(at: number, { seconds, host, hostPeaks, apps, peaks }: Sample): Entry {
  const ids = Object.keys(apps).sort();
  const rows = JSON.stringify([ids.map((id) => apps[id]), ids.map((id) => peaks?.[id] ?? [])]);
  return { at, seconds, host, hostPeaks, apps: ids, rows };
}

export function ticksPerPoint(range: MetricsRange): number {
  return METRICS_RANGES[range].stepSeconds / TICK_SECONDS;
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
      : Math.max(
          now.uptimeSeconds,
          saved.wallMs < SET_CLOCK_MS_MIN ? 0 : (now.wallMs - saved.wallMs) / 1_000,
        );
  return { ...history, tick: history.tick + Math.round(seconds / TICK_SECONDS) };
}

function ticksIn(range: MetricsRange): number {
  return ticksPerPoint(range) * METRICS_RANGES[range].points;
}

function settledAt(at: number, tick: number): number {
  for (const { afterTicks, ticks } of MERGES) {
    const start = Math.floor(at / ticks) * ticks;
    if (tick - (start + ticks) >= afterTicks) return start + ticks / 2;
  }
  return at;
}

export function unpackSample(
  { seconds, host, hostPeaks, apps, rows }: Entry,
  wanted?: ReadonlySet<string>,
): Sample {
  const [sums, peaks] = JSON.parse(rows) as [Row[], Row[]];
  const byApp = (list: readonly Row[]): Record<string, Row> =>
    Object.fromEntries(
      apps.flatMap((app, at) => (wanted?.has(app) === false ? [] : [[app, list[at] ?? []]])),
    );
  return { seconds, host, hostPeaks, apps: byApp(sums), peaks: byApp(peaks) };
}

/** Averages the load, which changes quickly. The host's other figures are those of the later sample. */
function merge(earlier: Sample | null, later: Sample): Sample {
  if (earlier === null) return later;
  const seconds = earlier.seconds + later.seconds;
  const load = (earlier.host.load * earlier.seconds + later.host.load * later.seconds) / seconds;
  const apps: Record<string, Row> = {};
  const peaks: Record<string, Row> = {};
  for (const sample of [earlier, later])
    for (const [app, row] of Object.entries(sample.apps)) {
      apps[app] = addRows(apps[app] ?? [], row).map(short);
      peaks[app] = higherPeaks(peaks[app] ?? [], peaksOf(row, sample.seconds, sample.peaks?.[app]));
    }
  const hostPeaks = maxRows(hostPeaksOf(earlier), hostPeaksOf(later));
  return { seconds: short(seconds), host: { ...later.host, load: short(load) }, apps, peaks, hostPeaks };
}

/** Sums of fractions would be stored with 17 digits. */
function short(value: number): number {
  return Math.round(value * 10_000) / 10_000;
}
