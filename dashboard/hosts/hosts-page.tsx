import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { HostCard } from '../cluster/host-card.tsx';
import { Losses } from '../cluster/losses.tsx';
import { Reach } from '../cluster/reach.tsx';
import { mayAdminister } from '../lib/rights.ts';
import { useStore } from '../lib/store.ts';
import { Paragraphs, Title } from '../parts/basics.tsx';
import { Notice } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';
import { ClusterSettings } from './cluster-settings.tsx';
import { Exposed } from './exposed.tsx';
import { HostActions } from './host-actions.tsx';
import { Invite } from './invite.tsx';
import { lastRemoval } from './remove.tsx';
import { Upgrade } from './upgrade.tsx';
import { UpgradeSteps } from './upgrade-steps.tsx';
import { RemainingAccess } from '../people/issued.tsx';

export function HostsPage({ overview }: PageProps): VNode {
  const { peers, apps } = overview;
  const removal = useStore(lastRemoval);
  useEffect(() => () => lastRemoval.set(null), []);
  return (
    <>
      <div class="stack">
        <div class="row spread">
          <Title text="Hosts" />
          {mayAdminister() && <Invite peers={peers} />}
        </div>
        <Reach overview={overview} />
      </div>
      {removal && (
        <div role="status">
          <Notice tone="good" message={`${removal.name} was removed`}>
            <Paragraphs texts={removal.notes} />
          </Notice>
          <RemainingAccess key={removal.name} origin={{ kind: 'peer', name: removal.name }} />
        </div>
      )}
      {mayAdminister() && <Exposed />}
      <h2 class="unseen">All hosts</h2>
      <div class="hosts">
        {peers.map((peer) => (
          <HostCard key={peer.id} peer={peer} apps={apps}>
            <HostActions peer={peer} peers={peers} />
          </HostCard>
        ))}
      </div>
      {overview.sees_cluster && apps.length > 0 && <Losses />}
      {mayAdminister() && <ClusterSettings />}
      {mayAdminister() && <Upgrade />}
      {mayAdminister() && <UpgradeSteps />}
    </>
  );
}
