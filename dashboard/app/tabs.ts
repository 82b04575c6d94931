import type { ComponentChildren } from 'preact';
import { lazy } from '../parts/lazy.tsx';
import { Dynos } from './dynos.tsx';
import type { TabProps } from './props.ts';

type Tab = { readonly label: string; readonly View: (props: TabProps) => ComponentChildren };

/** A tab's route is its label in lower case. */
export const TABS: readonly [Tab, ...Tab[]] = [
  { label: 'Dynos', View: Dynos },
  { label: 'Metrics', View: lazy(async () => (await import('./metrics.tsx')).Metrics) },
  { label: 'Logs', View: lazy(async () => (await import('./logs.tsx')).Logs) },
  { label: 'Console', View: lazy(async () => (await import('../running/console.tsx')).Console) },
  { label: 'Releases', View: lazy(async () => (await import('./releases.tsx')).Releases) },
  { label: 'Builds', View: lazy(async () => (await import('./builds.tsx')).Builds) },
  { label: 'Config', View: lazy(async () => (await import('./config.tsx')).Config) },
  { label: 'Jobs', View: lazy(async () => (await import('./jobs.tsx')).Jobs) },
  { label: 'Network', View: lazy(async () => (await import('../network/network-tab.tsx')).NetworkTab) },
  { label: 'Data', View: lazy(async () => (await import('../data/data-tab.tsx')).DataTab) },
  { label: 'Access', View: lazy(async () => (await import('../people/access-tab.tsx')).AccessTab) },
  { label: 'Settings', View: lazy(async () => (await import('./settings.tsx')).Settings) },
];
