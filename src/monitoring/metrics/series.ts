import type { AppSeries, HostSeries, Series } from './series-types.ts';
import { APP_ROW, type Samples, HOST_PEAKS, hostPeaksOf } from './history.ts';
import type { HostReading } from './reading.ts';
import { addRows, quantileMs, SUM_AT, sumOf, type Row } from './request-counts.ts';
import { addPeaks, PEAK_ROW, peaksOf } from './peaks.ts';

/** Adds up the peers' samples. Percentiles come from the summed histograms, because they cannot be averaged. */
export function appSeries(
  { id, name }: AppSeries['app'],
  peers: readonly Samples[],
  points: number,
): AppSeries {
  const rows = Array.from({ length: points }, (_, point) => ratesAt(peers, point, id));
  const series = (read: (row: Row) => number | null): Series =>
    rows.map((row) => (row === null ? null : rounded(read(row))));
  const column = (at: number): Series => series((row) => row[at] ?? 0);
  const status = (digit: number): Series => column(APP_ROW.counts + digit - 1);
  const quantile = (share: number): Series => series((row) => quantileMs(row.slice(APP_ROW.counts), share));
  const peaks = rows.map((row, point) => row && peaksAt(peers, point, id));
  const peak = (at: number): Series => peaks.map((row) => row && rounded(row[at] ?? 0));
  const knownPeak = (at: number): Series => peak(at).map((value) => (value === 0 ? null : value));
  return {
    app: { id, name },
    requests_per_second: series((row) => sumOf(row.slice(APP_ROW.counts, APP_ROW.counts + SUM_AT))),
    statuses: { '1xx': status(1), '2xx': status(2), '3xx': status(3), '4xx': status(4), '5xx': status(5) },
    p50_ms: quantile(0.5),
    p95_ms: quantile(0.95),
    p99_ms: quantile(0.99),
    memory_mib: column(APP_ROW.memory),
    cpu: column(APP_ROW.cpu),
    totals: totalsOf(peers, id),
    peaks: {
      requests_per_second: peak(PEAK_ROW.requests),
      errors_per_second: peak(PEAK_ROW.errors),
      p95_ms: knownPeak(PEAK_ROW.p95Ms),
      memory_mib: peak(PEAK_ROW.memoryMiB),
      cpu: peak(PEAK_ROW.cpu),
      dyno_memory_mib: knownPeak(PEAK_ROW.dynoMiB),
      dyno_quota_mib: knownPeak(PEAK_ROW.quotaMiB),
    },
  };
}

export function hostSeries(peer: HostSeries['peer'], samples: Samples): HostSeries {
  const series = (field: keyof HostReading): Series =>
    samples.map((sample) => rounded(sample?.host[field] ?? null));
  const peak = (field: (typeof HOST_PEAKS)[number]): Series =>
    samples.map((sample) =>
      sample?.host[field] == null ? null : rounded(hostPeaksOf(sample)[HOST_PEAKS.indexOf(field)] ?? null),
    );
  return {
    peer,
    load: series('load'),
    memory_used_mib: series('memoryUsedMiB'),
    memory_total_mib: series('memoryTotalMiB'),
    disk_used_mib: series('diskUsedMiB'),
    disk_total_mib: series('diskTotalMiB'),
    temperature_celsius: series('celsius'),
    peaks: {
      load: peak('load'),
      memory_used_mib: peak('memoryUsedMiB'),
      disk_used_mib: peak('diskUsedMiB'),
      temperature_celsius: peak('celsius'),
    },
  };
}

/** An app's row per second, or null if no peer measured this step. */
function ratesAt(peers: readonly Samples[], point: number, app: string): Row | null {
  const rates = peers
    .flatMap((samples) => samples[point] ?? [])
    .map(({ apps, seconds }): Row => (apps[app] ?? []).map((value) => value / seconds));
  return rates.length === 0 ? null : rates.reduce(addRows);
}

function totalsOf(peers: readonly Samples[], app: string): NonNullable<AppSeries['totals']> {
  const counts = peers
    .flat()
    .map((sample): Row => sample?.apps[app] ?? [])
    .reduce(addRows, [])
    .slice(APP_ROW.counts);
  return {
    requests: sumOf(counts.slice(0, SUM_AT)),
    errors: counts[SUM_AT - 1] ?? 0,
    p50_ms: rounded(quantileMs(counts, 0.5)),
    p95_ms: rounded(quantileMs(counts, 0.95)),
  };
}

function peaksAt(peers: readonly Samples[], point: number, app: string): Row {
  return peers
    .flatMap((samples) => samples[point] ?? [])
    .map(({ apps, seconds, peaks }) => peaksOf(apps[app] ?? [], seconds, peaks?.[app]))
    .reduce(addPeaks, []);
}

/** Four decimals still show one request in an hour. */
function rounded(value: number | null): number | null {
  return value === null ? null : Math.round(value * 10_000) / 10_000;
}
