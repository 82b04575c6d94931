import type { VNode } from 'preact';
import { counted, namesOf } from '../lib/format.ts';
import type { PageProps } from '../props.ts';

/** Which hosts the peer that serves the page can reach. */
export function Reach({ overview: { cluster, peers } }: Pick<PageProps, 'overview'>): VNode {
  const alive = peers.filter(({ state }) => state === 'alive');
  return (
    <p class="muted">
      Cluster {cluster}: {alive.length} of {counted(peers.length, 'host')} alive, as seen from{' '}
      {namesOf(peers.filter(({ self }) => self))}
    </p>
  );
}
