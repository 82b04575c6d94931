import { quantileMs, SUM_AT, sumOf, type Row } from './request-counts.ts';

/** An app's highest values in a sample. The first two belong to one dyno, and are 0 if unknown or unlimited. */
export const PEAK_ROW = {
  dynoMiB: 0,
  quotaMiB: 1,
  memoryMiB: 2,
  cpu: 3,
  requests: 4,
  errors: 5,
  p95Ms: 6,
} as const;

/** Completes the stored peaks with the averages of an app's row, which are all that a tick or a stored day without peaks has. */
export function peaksOf([memory = 0, cpu = 0, ...counts]: Row, seconds: number, stored: Row = []): Row {
  // Rounds up, so that no peak is below its average.
  const rate = (sum: number): number => Math.ceil((sum * 1_000) / seconds) / 1_000;
  const averages = [0, 0, Math.ceil(memory / seconds), rate(cpu)];
  if (counts.length > 0)
    averages.push(
      rate(sumOf(counts.slice(0, SUM_AT))),
      rate(counts[SUM_AT - 1] ?? 0),
      Math.ceil(quantileMs(counts, 0.95) ?? 0),
    );
  return maxRows(averages, stored);
}

/** The peaks of two times in one place. */
export function higherPeaks(a: Row, b: Row): Row {
  return [...fullerDyno(a, b), ...maxRows(a, b).slice(PEAK_ROW.memoryMiB)];
}

/** The peaks of two places. They may not have come at the same moment, so a sum is an upper bound. */
export function addPeaks(a: Row, b: Row): Row {
  return higherPeaks(a, b).map((higher, at) =>
    at < PEAK_ROW.memoryMiB || at === PEAK_ROW.p95Ms ? higher : (a[at] ?? 0) + (b[at] ?? 0),
  );
}

export function maxRows(a: Row, b: Row): Row {
  return (a.length >= b.length ? a : b).map((_, at) => Math.max(a[at] ?? 0, b[at] ?? 0));
}

/** Compares shares of the quota, so that a large worker does not hide a small dyno's leak. */
function fullerDyno([a = 0, quotaA = 0]: Row, [b = 0, quotaB = 0]: Row): Row {
  const isFirst = quotaA > 0 && quotaB > 0 ? a / quotaA > b / quotaB : a > b;
  return isFirst ? [a, quotaA] : [b, quotaB];
}
