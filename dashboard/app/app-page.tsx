import { appUrl, hasPages } from './app-url.ts';
import type { VNode } from 'preact';
import { counted } from '../lib/format.ts';
import { healthOf } from '../lib/health.ts';
import { appLink } from '../lib/route.ts';
import { Badge, Title } from '../parts/basics.tsx';
import type { TabProps } from './props.ts';
import { TABS } from './tabs.ts';

export function AppPage({ app, overview, tab }: TabProps & { readonly tab: string }): VNode {
  const shown = TABS.find(({ label }) => label.toLowerCase() === tab) ?? TABS[0];
  const { state, up, wanted } = healthOf(app, overview.peers);
  return (
    <>
      <div>
        <div class="row">
          <a class="crumb" href="#/">
            Apps
          </a>
          <Title text={app.name} />
          <Badge state={state} />
        </div>
        <p class="muted">
          {app.release ?? 'No release'} · {up} of {counted(wanted, 'dyno')} up
          {hasPages(app) && (
            <>
              {' · '}
              <a href={appUrl(app)} target="_blank">
                {appUrl(app)}
              </a>
            </>
          )}
        </p>
        <nav class="tabs" aria-label="App">
          {TABS.map(({ label }) => (
            <a
              href={appLink(app.name, label.toLowerCase())}
              aria-current={label === shown.label ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
      </div>
      <shown.View app={app} overview={overview} />
    </>
  );
}
