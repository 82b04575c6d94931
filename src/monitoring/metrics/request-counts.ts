/** Upper bounds of the duration buckets. Peers exchange and store counts by position, so these never change. */
export const BOUNDS_MS: readonly number[] = [
  1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000,
];
export const STATUS_CLASSES = ['1xx', '2xx', '3xx', '4xx', '5xx'] as const;

/** An app's counts are one row: the status classes, the sum of durations in ms, the buckets, and one for the rest. */
export const SUM_AT = STATUS_CLASSES.length;
export const BUCKETS_AT = SUM_AT + 1;
export const COUNTS_LENGTH = BUCKETS_AT + BOUNDS_MS.length + 1;

/** Numbers whose meaning depends on their position. Missing ones are zero. */
export type Row = readonly number[];

/** A router's counts since it started, by app id. `run` changes with each start. */
export type RouterCounts = { readonly run: string; readonly apps: Readonly<Record<string, Row>> };

/** Runs for every request, so it allocates nothing. A null duration stays out of the histogram. */
export function countRequest(counts: Float64Array, status: number, ms: number | null): void {
  const kind = status >= 100 && status < 500 ? Math.floor(status / 100) - 1 : 4;
  counts[kind] = (counts[kind] ?? 0) + 1;
  if (ms === null) return;
  let bucket = 0;
  while (ms > (BOUNDS_MS[bucket] ?? Infinity)) bucket += 1;
  counts[SUM_AT] = (counts[SUM_AT] ?? 0) + ms;
  counts[BUCKETS_AT + bucket] = (counts[BUCKETS_AT + bucket] ?? 0) + 1;
}

/** An app's requests between two readings. Empty if there were none. */
export function countsBetween(before: RouterCounts, after: RouterCounts, app: string): Row {
  const earlier = before.run === after.run ? before.apps[app] : undefined;
  const counts = after.apps[app] ?? [];
  if (counts.every((count, at) => count <= (earlier?.[at] ?? 0))) return [];
  return counts.map((count, at) => Math.max(0, count - (earlier?.[at] ?? 0)));
}

/** Interpolates within a bucket, as Prometheus does. Null without requests. */
export function quantileMs(counts: Row, quantile: number): number | null {
  const buckets = counts.slice(BUCKETS_AT, COUNTS_LENGTH);
  let rank = quantile * sumOf(buckets);
  for (const [at, count] of buckets.entries()) {
    const lower = BOUNDS_MS[at - 1] ?? 0;
    if (count > 0 && rank <= count) return lower + ((BOUNDS_MS[at] ?? lower) - lower) * (rank / count);
    rank -= count;
  }
  return null;
}

export function sumOf(row: Row): number {
  return row.reduce((sum, value) => sum + value, 0);
}

export function addRows(a: Row, b: Row): Row {
  const [long, short] = a.length >= b.length ? [a, b] : [b, a];
  return long.map((value, at) => value + (short[at] ?? 0));
}
