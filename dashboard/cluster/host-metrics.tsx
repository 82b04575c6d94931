import type { VNode } from 'preact';
import type { MetricsResource } from '../../src/api/monitoring/metrics.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { CELSIUS, MIB, NUMBERS } from '../lib/units.ts';
import { Empty } from '../parts/basics.tsx';
import { Plot, type Timeline } from '../parts/plot.tsx';
import { Plots } from '../parts/plots.tsx';

type Props = { readonly peer: PeerResource; readonly apps: readonly AppOverview[] };

export function HostMetrics({ peer, apps }: Props): VNode {
  const here = apps.filter(({ dynos }) => dynos.some((dyno) => dyno.peer.id === peer.id));
  return (
    <Plots
      host={peer.id}
      apps={here.map(({ name }) => name)}
      path={(range) => `/kith/metrics?apps=false&range=${range}`}
    >
      {(frame, timeline) => hostPlots(frame, peer, timeline)}
    </Plots>
  );
}

function hostPlots(frame: MetricsResource, { id, name }: PeerResource, timeline: Timeline): VNode {
  const host = frame.hosts.find(({ peer }) => peer.id === id);
  if (host === undefined) return <Empty text={`Only ${name} has these plots, and it did not answer.`} />;
  const peaks = host.peaks;
  const memory = { 'most used': peaks.memory_used_mib, total: host.memory_total_mib };
  const disk = { 'most used': peaks.disk_used_mib, total: host.disk_total_mib };
  const sensor = peaks.temperature_celsius;
  return (
    <>
      <Plot
        title="Load"
        timeline={timeline}
        lines={{ average: host.load, peak: peaks.load }}
        unit={NUMBERS}
      />
      <Plot title="Memory" timeline={timeline} lines={memory} limit="total" unit={MIB} />
      <Plot title="Disk" timeline={timeline} lines={disk} limit="total" unit={MIB} />
      {sensor.some((value) => value !== null) && (
        <Plot title="Temperature" timeline={timeline} lines={{ sensor }} unit={CELSIUS} />
      )}
    </>
  );
}
