import type { AppSeries, Series } from '../../src/api/monitoring/metrics.ts';
import { counted, formatNumber } from '../lib/format.ts';
import { formatMiB } from '../../src/lib/text/format-size.ts';

/** A tile's plot, as SVG paths in a box of this size. */
export type Spark = {
  readonly line: string;
  readonly area: string;
  readonly errors: string;
  readonly text: string;
};

export const SPARK = { width: 100, height: 30 } as const;

/** With fewer, a new app's first request would fill the plot. */
const POINTS_MIN = 12;
const ERROR_HEIGHT_MIN = 2;

/** Shows the requests of a tile's apps, or their memory if they serve no pages. Null before the first measurement. */
export function sparkOf(apps: readonly AppSeries[], hasPages: boolean): Spark | null {
  const all = added(apps.map((app) => (hasPages ? app.requests_per_second : app.memory_mib)));
  // A new cluster has no whole hour yet.
  const measured = all.findIndex((value) => value !== null);
  if (measured < 0) return null;
  const first = Math.max(0, Math.min(measured, all.length - POINTS_MIN));
  const values = all.slice(first).map((value) => value ?? 0);
  const top = Math.max(...values) || 1;
  const x = (at: number): string => ((at / Math.max(1, values.length - 1)) * SPARK.width).toFixed(1);
  const y = (value: number): string => (1 + (1 - value / top) * (SPARK.height - 2)).toFixed(1);
  const line = `M${values.map((value, at) => `${x(at)} ${y(value)}`).join('L')}H${SPARK.width}`;
  const heightOf = (value: number): string =>
    Math.max(ERROR_HEIGHT_MIN, Math.min(1, value / top) * SPARK.height).toFixed(1);
  const errors = added(apps.map(({ statuses }) => statuses['5xx']))
    .slice(first)
    .map((value, at) => (value ? `M${x(at)} ${SPARK.height}v-${heightOf(value)}` : ''));
  const total = (field: 'requests' | 'errors'): number =>
    apps.reduce((sum, { totals }) => sum + Math.round(totals?.[field] ?? 0), 0);
  const requests = `${formatNumber(total('requests'))} ${total('requests') === 1 ? 'request' : 'requests'}`;
  const failed = total('errors') > 0 ? `, ${counted(total('errors'), 'error')}` : '';
  return {
    line,
    area: `${line}V${SPARK.height}H0z`,
    errors: errors.join(''),
    text: hasPages ? `${requests}${failed} in 1 h` : `${formatMiB(values.at(-1) ?? 0)} of memory`,
  };
}

function added(all: readonly Series[]): Series {
  return (all[0] ?? []).map((_, at) =>
    all.some((series) => series[at] != null) ? all.reduce((sum, series) => sum + (series[at] ?? 0), 0) : null,
  );
}
