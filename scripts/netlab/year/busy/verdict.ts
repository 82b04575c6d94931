import { quantile } from '../../../bench/stats.ts';
import type { Ack } from '../../databases/verdict.ts';

/** A request to Kith has the same id as its twin, which goes to the program outside Kith at the same moment. */
export type Visit = Ack | (Omit<Ack, 'server'> & { readonly error: string });

const SLOW_MS = 1_000;

export function isAnswered(visit: Visit): visit is Ack {
  return 'server' in visit;
}

/** Counts the failed requests by their reason. Only a twin that has failed too is an excuse. */
export function unfairFailures(visits: readonly Visit[], twins: readonly Visit[]): readonly string[] {
  const excused = new Set(twins.filter((twin) => !isAnswered(twin)).map(({ id }) => id));
  const errors = visits.flatMap((visit) => (isAnswered(visit) || excused.has(visit.id) ? [] : visit.error));
  return [...Map.groupBy(errors, String)].map(([error, { length }]) => `${length}x ${error}`);
}

/** When the last request ended that failed, or that took a second longer than its twin. 0 if there was none. */
export function troubledUntil(visits: readonly Visit[], twins: readonly Visit[]): number {
  const twinMs = new Map(twins.map((twin) => [twin.id, tookMs(twin)]));
  const isSlow = (visit: Visit): boolean => tookMs(visit) > SLOW_MS + (twinMs.get(visit.id) ?? 0);
  return Math.max(
    0,
    ...visits.filter((each) => !isAnswered(each) || isSlow(each)).map(({ endedAt }) => endedAt),
  );
}

export function describeVisits(visits: readonly Visit[]): string {
  const times = visits.map(tookMs).toSorted((a, b) => a - b);
  const [median, p95, max] = [0.5, 0.95, 1].map((share) => Math.round(quantile(times, share)));
  const failed = visits.length - visits.filter(isAnswered).length;
  return `${failed} of ${visits.length} failed, median ${median} ms, p95 ${p95}, max ${max}`;
}

function tookMs({ sentAt, endedAt }: Visit): number {
  return endedAt - sentAt;
}
