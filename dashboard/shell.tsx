import type { VNode } from 'preact';
import type { OverviewResource } from '../src/api/overview.ts';
import { AppPage } from './app/app-page.tsx';
import { Activity } from './cluster/activity.tsx';
import { ClusterPage } from './cluster/cluster-page.tsx';
import { Findings, LostPeer } from './cluster/findings.tsx';
import { HostPage } from './cluster/host-page.tsx';
import { useResource } from './lib/resource.ts';
import type { Route } from './lib/route.ts';
import { signOut } from './lib/session.ts';
import { Badge, Title } from './parts/basics.tsx';
import { Loaded } from './parts/notice.tsx';
import { ThemeButton } from './parts/theme.tsx';

/** The frame around every page of a signed-in user. */
export function Shell({ route }: { readonly route: Route }): VNode {
  const resource = useResource('/kith/overview', { everyMs: 1_000 });
  const { data, error } = resource;
  return (
    <>
      <header class="row spread">
        <nav class="row" aria-label="Main">
          <a class="brand row" href="#/">
            <img src="/dashboard/icon.svg" alt="" width={26} height={26} />
            Kith
          </a>
          {data && <Badge state={error === null ? 'live' : 'offline'} />}
        </nav>
        <div class="row">
          <span class="muted wide-only">{data?.user}</span>
          <ThemeButton />
          <button class="quiet" onClick={() => signOut({ wasRejected: false })}>
            Sign out
          </button>
        </div>
      </header>
      <main>
        <Loaded from={resource}>
          {(overview) => (
            <>
              {error?.status === null ? (
                <LostPeer peers={overview.peers} />
              ) : (
                <Findings overview={overview} />
              )}
              <Page key={route.name} route={route} overview={overview} />
              <Activity overview={overview} isShown={route.page === ''} />
            </>
          )}
        </Loaded>
      </main>
    </>
  );
}

function Page({ route, overview }: { readonly route: Route; readonly overview: OverviewResource }): VNode {
  if (route.page === '') return <ClusterPage overview={overview} />;
  const app = overview.apps.find(({ name }) => name === route.name);
  if (route.page === 'apps' && app)
    return <AppPage key={app.id} app={app} peers={overview.peers} tab={route.tab} />;
  const peer = overview.peers.find(({ id }) => id === route.name);
  if (route.page === 'hosts' && peer) return <HostPage peer={peer} overview={overview} />;
  return (
    <div>
      <Title text="Not found" />
      <p>
        This app or host does not exist, or your token cannot see it. <a href="#/">Show the cluster</a>
      </p>
    </div>
  );
}
