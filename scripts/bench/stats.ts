/** Statistics for a list of measurements, in the unit of the measurements. */
export type Summary = {
  readonly count: number;
  readonly min: number;
  readonly median: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
};

/** @param values must not be empty */
export function summarize(values: readonly number[]): Summary {
  const sorted = values.toSorted((a, b) => a - b);
  return {
    count: sorted.length,
    min: quantile(sorted, 0),
    median: quantile(sorted, 0.5),
    p95: quantile(sorted, 0.95),
    p99: quantile(sorted, 0.99),
    max: quantile(sorted, 1),
  };
}

/** Nearest-rank method: always returns a measured value, and rounds the rank up. */
export function quantile(sorted: readonly number[], share: number): number {
  const rank = Math.max(1, Math.ceil(share * sorted.length));
  return sorted[rank - 1] ?? Number.NaN;
}

/** Rounds to three significant digits, or to an integer from 1000 up. More digits would be noise on a shared host. */
export function digits(value: number): string {
  return value >= 1_000 ? String(Math.round(value)) : String(Number(value.toPrecision(3)));
}

/** The median, with the range in parentheses. */
export function spread(values: readonly number[]): string {
  const { min, median, max } = summarize(values);
  if (values.length === 1) return digits(median);
  return `${digits(median)} (${digits(min)} to ${digits(max)})`;
}
