import type { VNode } from 'preact';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Section, Title } from '../parts/basics.tsx';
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

export function DataPage({ overview }: PageProps): VNode {
  const servers = (useResource('/kith/providers').data ?? []).flatMap(({ app, extra_servers: extras = [] }) =>
    app === null ? extras : [app, ...extras],
  );
  const isNew = overview.apps.length === 0 && overview.peers.length === 1;
  return (
    <>
      <div class="row spread">
        <Title text="Data" />
        {mayAdminister() && (
          <a class="button" href="#/files">
            Files and trash
          </a>
        )}
      </div>
      <RunningRestores />
      <Inventory />
      <HostFolders />
      {mayAdminister() && (
        <Section title="The whole cluster">
          <div class="card stack">
            <p>
              A backup of the cluster has all apps with their config, releases, volumes and databases. If all
              hosts are lost, restore it on this page of a new host.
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
              {isNew && <RestoreCluster cluster={overview.cluster} />}
            </div>
          </div>
        </Section>
      )}
      <Section title="Defaults for all data">
        <PolicyCard />
      </Section>
      {servers.length > 0 && (
        <Section title="Database servers">
          <div class="stack">
            {servers.map(({ id }) => (
              <Server key={id} app={id} />
            ))}
          </div>
        </Section>
      )}
      <Schedules />
      <Backups overview={overview} />
    </>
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
