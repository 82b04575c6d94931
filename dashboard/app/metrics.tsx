import type { VNode } from 'preact';
import type { AppMetricsResource } from '../../src/api/monitoring/metrics.ts';
import { CORES, MIB, MS, PER_SECOND } from '../lib/units.ts';
import { Plot, type Timeline } from '../parts/plot.tsx';
import { Plots } from '../parts/plots.tsx';
import type { AppProps } from './props.ts';
import type { MetricsRange } from '../../src/monitoring/metrics/series-types.ts';

export function Metrics({ app }: AppProps): VNode {
  return (
    <Plots
      apps={[app.name]}
      path={(range: MetricsRange) => `/kith/apps/${app.id}/metrics?range=${range}` as const}
    >
      {appPlots}
    </Plots>
  );
}

function appPlots({ peaks, ...means }: AppMetricsResource, timeline: Timeline): VNode {
  const { '1xx': _upgrades, '5xx': errors, ...others } = means.statuses;
  const requests = { average: means.requests_per_second, peak: peaks?.requests_per_second };
  const statuses = { ...others, '5xx peak': peaks?.errors_per_second ?? errors };
  const times = { p50: means.p50_ms, p95: means.p95_ms, p99: means.p99_ms, 'p95 peak': peaks?.p95_ms };
  const dyno = { peak: peaks?.dyno_memory_mib, quota: peaks?.dyno_quota_mib };
  const memory = { average: means.memory_mib, peak: peaks?.memory_mib };
  return (
    <>
      <Plot title="Requests" timeline={timeline} lines={requests} unit={PER_SECOND} />
      <Plot title="Status codes" timeline={timeline} lines={statuses} unit={PER_SECOND} />
      <Plot title="Response time" timeline={timeline} lines={times} unit={MS} />
      <Plot title="Memory of the fullest dyno" timeline={timeline} lines={dyno} limit="quota" unit={MIB} />
      <Plot
        title="CPU, in % of a core"
        timeline={timeline}
        lines={{ average: means.cpu, peak: peaks?.cpu }}
        unit={CORES}
      />
      <Plot title="Memory of all dynos" timeline={timeline} lines={memory} unit={MIB} />
    </>
  );
}
