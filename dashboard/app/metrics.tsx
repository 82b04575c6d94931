import type { VNode } from 'preact';
import type { AppMetricsResource } from '../../src/api/monitoring/metrics.ts';
import { formatMiB, formatMs, formatNumber } from '../lib/format.ts';
import { Plot } from '../parts/plot.tsx';
import { Plots } from '../parts/plots.tsx';
import type { AppProps } from './props.ts';
import type { MetricsRange } from '../../src/monitoring/metrics/series-types.ts';

const perSecond = (value: number): string => `${formatNumber(value)}/s`;

export function Metrics({ app }: AppProps): VNode {
  return (
    <Plots path={(range: MetricsRange) => `/kith/apps/${app.id}/metrics?range=${range}` as const}>
      {appPlots}
    </Plots>
  );
}

function appPlots(frame: AppMetricsResource): VNode {
  const { '1xx': _upgrades, ...statuses } = frame.statuses;
  const times = { p50: frame.p50_ms, p95: frame.p95_ms, p99: frame.p99_ms };
  return (
    <>
      <Plot title="Requests" frame={frame} lines={{ all: frame.requests_per_second }} format={perSecond} />
      <Plot title="Status codes" frame={frame} lines={statuses} format={perSecond} />
      <Plot title="Response time" frame={frame} lines={times} format={formatMs} />
      <Plot title="Memory" frame={frame} lines={{ 'all dynos': frame.memory_mib }} format={formatMiB} />
    </>
  );
}
