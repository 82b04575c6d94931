import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Empty, Section, Title } from '../parts/basics.tsx';
import { Loaded } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';
import { Backups } from './backups.tsx';
import { Download, today } from './download.tsx';
import { HostFolders } from './host-folders.tsx';
import { Inventory } from './inventory.tsx';
import { NewPassphrase } from './passphrase.tsx';
import { PolicyCard } from './policy.tsx';
import { RestoreCluster } from './restore-cluster.tsx';
import { Schedule } from './schedule.tsx';
import { Schedules } from './schedules.tsx';
import { ServerCard } from './servers.tsx';
import { RunningRestores } from './running-restores.tsx';

type Props = Pick<PageProps, 'overview'>;

const TABS = [
  { path: '', label: 'Protection', View: Protection },
  { path: 'backups', label: 'Backups', View: AllBackups },
  { path: 'servers', label: 'Database servers', View: Servers },
] as const;

export function DataPage({ overview, route }: PageProps): VNode {
  const shown = TABS.find(({ path }) => path === route.name) ?? TABS[0];
  return (
    <>
      <div>
        <div class="row spread">
          <Title text="Data" />
          {mayAdminister() && (
            <a class="button" href="#/files">
              Files and trash
            </a>
          )}
        </div>
        <nav class="tabs" aria-label="Data">
          {TABS.map(({ path, label }) => (
            <a key={path} href={`#/data/${path}`} aria-current={path === shown.path ? 'page' : undefined}>
              {label}
            </a>
          ))}
        </nav>
      </div>
      <RunningRestores />
      <shown.View overview={overview} />
    </>
  );
}

function Protection({ overview }: Props): VNode {
  // The owner of a new host may have come to restore a lost cluster.
  const [wasNew] = useState(isNew(overview));
  return (
    <>
      <Inventory hosts={overview.peers.length} />
      {wasNew && <WholeCluster overview={overview} />}
      <HostFolders />
      <Section title="Defaults for all data">
        <PolicyCard />
      </Section>
    </>
  );
}

function AllBackups({ overview }: Props): VNode {
  return (
    <>
      <WholeCluster overview={overview} />
      <HostFolders />
      <Schedules />
      <Backups overview={overview} />
    </>
  );
}

function WholeCluster({ overview }: Props): VNode | null {
  if (!mayAdminister()) return null;
  return (
    <Section title="The whole cluster">
      <div class="card stack">
        <p>
          A backup of the cluster has all apps with their config, releases, volumes and databases. If all
          hosts are lost, restore it under Data on a new host.
        </p>
        <div class="row">
          <Schedule subject={{ type: 'cluster' }} />
          <Download
            title="Download a backup of the cluster"
            path="/kith/cluster/backup"
            fileName={`kith-cluster-${today()}.tar.age`}
          >
            <p>Dynos that mount a volume stop while it is packed. Database servers keep running.</p>
            <NewPassphrase />
          </Download>
          {isNew(overview) && <RestoreCluster cluster={overview.cluster} />}
        </div>
      </div>
    </Section>
  );
}

function Servers(): VNode {
  return (
    <Loaded from={useResource('/kith/providers')}>
      {(providers) => {
        const servers = providers.flatMap(({ app, extra_servers: extras = [] }) =>
          app === null ? extras : [app, ...extras],
        );
        if (servers.length === 0) return <Empty text="No servers yet. An app's first database starts one." />;
        return (
          <div class="halves">
            {servers.map(({ id }) => (
              <Server key={id} app={id} />
            ))}
          </div>
        );
      }}
    </Loaded>
  );
}

function Server({ app }: { readonly app: string }): VNode {
  const servers = useResource(`/kith/apps/${app}/servers`, { everyMs: 2_000 });
  return (
    <Loaded from={servers}>
      {(all) => all.map((status) => <ServerCard key={status.app.id} status={status} />)}
    </Loaded>
  );
}

function isNew({ apps, peers }: Props['overview']): boolean {
  return apps.length === 0 && peers.length === 1;
}
