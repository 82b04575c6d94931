import type { EventResource } from '../../src/api/monitoring/event.ts';
import type { MetricsFrame } from '../../src/api/monitoring/metrics.ts';
import { METRICS_RANGES, type MetricsRange } from '../../src/monitoring/metrics/series-types.ts';

export const RANGES = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['24h', '24 hours'],
  ['7d', '7 days'],
] as const;

/** In wall ms. */
export type Span = { readonly from: number; readonly to: number };

/** The shortest range that shows a time of this age, and a little of what led to it. */
export function rangeFor(ageMs: number): MetricsRange {
  const shows = (range: MetricsRange): boolean =>
    ageMs < 0.9 * METRICS_RANGES[range].points * METRICS_RANGES[range].stepSeconds * 1_000;
  return RANGES.map(([range]) => range).find(shows) ?? '7d';
}

/** The end of each point's step, in wall ms. */
export function timesOf({ points, step_seconds, ends_at }: MetricsFrame): number[] {
  const end = Date.parse(ends_at);
  return Array.from({ length: points }, (_, index) => end - (points - 1 - index) * step_seconds * 1_000);
}

/** What the point at `time` may hold. Merged samples shift by up to half a step, and dynos are measured every 20 s. */
export function spanAround(time: number, { step_seconds }: Pick<MetricsFrame, 'step_seconds'>): Span {
  const slackMs = Math.max(30_000, step_seconds * 500);
  return { from: time - step_seconds * 1_000 - slackMs, to: time + slackMs };
}

export function spanOf({ at, incident, outage }: EventResource): Span {
  const from = Date.parse(at);
  if (incident === undefined) return { from, to: from + (outage?.seconds ?? 0) * 1_000 };
  return { from, to: incident.ended_at === null ? Infinity : Date.parse(incident.ended_at) };
}
