import type { VNode } from 'preact';
import { Title } from './parts/basics.tsx';
import { lazy } from './parts/lazy.tsx';
import type { PageProps } from './props.ts';
import { InTrash } from './trash/destroyed-apps.tsx';

const AppPage = lazy(async () => (await import('./app/app-page.tsx')).AppPage);
const HostPage = lazy(async () => (await import('./cluster/host-page.tsx')).HostPage);

export function NamedApp({ route, overview }: PageProps): VNode {
  const app = overview.apps.find(({ name }) => name === route.name);
  return app ? (
    <AppPage key={app.id} app={app} overview={overview} tab={route.tab} />
  ) : (
    <>
      <NotFound />
      <InTrash name={route.name} />
    </>
  );
}

export function NamedHost({ route, overview }: PageProps): VNode {
  const peer = overview.peers.find(({ id }) => id === route.name);
  return peer ? <HostPage peer={peer} overview={overview} /> : <NotFound />;
}

export function NotFound({ what = 'app or host' }: { readonly what?: string }): VNode {
  return (
    <div>
      <Title text="Not found" />
      <p>
        This {what} does not exist, or your token cannot see it. <a href="#/">Show your apps</a>
      </p>
    </div>
  );
}
