import type { MetricsResource } from '../../../src/api/monitoring/metrics.ts';
import { renderTable } from '../print/table.ts';
import type { AppSeries, HostSeries, Series } from '../../../src/monitoring/metrics/series-types.ts';

const HOST_HEADERS = ['Host', 'Load', 'Memory', 'Disk', 'Temperature'];
const APP_HEADERS = ['App', 'Req/s', '5xx/s', 'p50', 'p95', 'p99', 'Memory', 'Cores'];

/** The tables of `kith top`, from the last point of each series. */
export function topLines(
  { hosts, apps, missing }: MetricsResource,
  style: Parameters<typeof renderTable>[2],
): readonly string[] {
  const busiest = apps.toSorted(
    (a, b) =>
      last(b.requests_per_second) - last(a.requests_per_second) || last(b.memory_mib) - last(a.memory_mib),
  );
  return [
    ...(missing.length === 0 ? [] : [`No figures from ${missing.join(', ')}. See \`kith peers\`.`, '']),
    ...(hosts.length === 0 ? [] : [...renderTable(HOST_HEADERS, hosts.map(hostRow), style), '']),
    ...(apps.length === 0 ? ['You have no apps.'] : renderTable(APP_HEADERS, busiest.map(appRow), style)),
  ];
}

function hostRow(host: HostSeries): readonly string[] {
  return [
    host.peer.name,
    figure(host.load, 2),
    share(host.memory_used_mib, host.memory_total_mib),
    share(host.disk_used_mib, host.disk_total_mib),
    figure(host.temperature_celsius, 0, ' °C'),
  ];
}

function appRow(app: AppSeries): readonly string[] {
  return [
    app.app.name,
    figure(app.requests_per_second, 2),
    figure(app.statuses['5xx'], 2),
    ...[app.p50_ms, app.p95_ms, app.p99_ms].map((series) => figure(series, 0, ' ms')),
    figure(app.memory_mib, 0, ' MiB'),
    figure(app.cpu, 2),
  ];
}

function figure(series: Series, decimals: number, unit = ''): string {
  return series.at(-1) == null ? '-' : `${last(series).toFixed(decimals)}${unit}`;
}

function share(usedMiB: Series, totalMiB: Series): string {
  const total = last(totalMiB);
  return total === 0
    ? '-'
    : `${Math.round((100 * last(usedMiB)) / total)}% of ${(total / 1_024).toFixed(1)} GiB`;
}

function last(series: Series): number {
  return series.at(-1) ?? 0;
}
