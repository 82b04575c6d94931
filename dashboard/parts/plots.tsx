import type { ComponentChildren, VNode } from 'preact';
import type { ResultAt } from '../../src/api/client.ts';
import { useResource } from '../lib/resource.ts';
import { Store, useStore } from '../lib/store.ts';
import { Section } from './basics.tsx';
import { Loaded } from './notice.tsx';
import type { MetricsRange } from '../../src/monitoring/metrics/series-types.ts';

type MetricsPath = `/kith/metrics?${string}` | `/kith/apps/${string}/metrics?${string}`;
type Props<Path extends MetricsPath> = {
  readonly path: (range: MetricsRange) => Path;
  readonly children: (metrics: ResultAt<'GET', Path>) => ComponentChildren;
};

const RANGES = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['24h', '24 hours'],
] as const;
const chosenRange = new Store<MetricsRange>('10m');

/** A grid of plots with a choice of time range, which all pages share. */
export function Plots<Path extends MetricsPath>({ path, children }: Props<Path>): VNode {
  const chosen = useStore(chosenRange);
  const metrics = useResource<MetricsPath>(path(chosen), { everyMs: chosen === '10m' ? 5_000 : 30_000 });
  const missing = metrics.data?.missing ?? [];
  const tools = RANGES.map(([range, name]) => (
    <button aria-pressed={range === chosen} onClick={() => chosenRange.set(range)}>
      {name}
    </button>
  ));
  return (
    <Section title="Metrics" tools={tools}>
      {missing.length > 0 && <p class="muted">Figures from {missing.join(', ')} are missing: no response.</p>}
      <Loaded from={metrics}>
        {(data) => <div class="halves">{children(data as ResultAt<'GET', Path>)}</div>}
      </Loaded>
    </Section>
  );
}
