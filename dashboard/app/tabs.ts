import type { ComponentChildren } from 'preact';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { lazy } from '../parts/lazy.tsx';
import type { TabProps } from './props.ts';
import { SummaryTab } from './summary.tsx';

type Tab = {
  readonly group: 'Summary' | 'Monitor' | 'Run' | 'Deploy' | 'Data' | 'Settings';
  readonly label: string;
  /** By default, the label in lower case. */
  readonly path?: string;
  /** Whether the token gets a link to the tab. */
  readonly isShown?: (app: AppOverview) => boolean;
  readonly View: (props: TabProps) => ComponentChildren;
};

export const pathOf = ({ path, label }: Tab): string => path ?? label.toLowerCase();

/** A group opens on its first tab. */
export const TABS: readonly [Tab, ...Tab[]] = [
  { group: 'Summary', label: 'Summary', path: '', View: SummaryTab },
  { group: 'Monitor', label: 'Logs', View: lazy(async () => (await import('../logs/logs-tab.tsx')).LogsTab) },
  { group: 'Monitor', label: 'Metrics', View: lazy(async () => (await import('./metrics.tsx')).Metrics) },
  {
    group: 'Monitor',
    label: 'Events',
    View: lazy(async () => (await import('../events/events-page.tsx')).EventsTab),
  },
  { group: 'Run', label: 'Dynos', View: lazy(async () => (await import('./dynos.tsx')).Dynos) },
  {
    group: 'Run',
    label: 'Console',
    isShown: ({ may }) => may.run_commands,
    View: lazy(async () => (await import('../running/console.tsx')).Console),
  },
  { group: 'Run', label: 'Jobs', View: lazy(async () => (await import('./jobs.tsx')).Jobs) },
  { group: 'Deploy', label: 'Releases', View: lazy(async () => (await import('./releases.tsx')).Releases) },
  { group: 'Deploy', label: 'Builds', View: lazy(async () => (await import('./builds.tsx')).Builds) },
  {
    group: 'Deploy',
    label: 'Updates',
    View: lazy(async () => (await import('../updates/updates.tsx')).Updates),
  },
  {
    group: 'Data',
    label: 'Storage',
    path: 'data',
    View: lazy(async () => (await import('../data/data-tab.tsx')).DataTab),
  },
  {
    group: 'Data',
    label: 'Files',
    isShown: ({ may }) => may.download_volume,
    View: lazy(async () => (await import('../files/sources.tsx')).FilesTab),
  },
  {
    group: 'Settings',
    label: 'Config',
    isShown: ({ may }) => may.read_config,
    View: lazy(async () => (await import('./config.tsx')).Config),
  },
  {
    group: 'Settings',
    label: 'Network',
    View: lazy(async () => (await import('../network/network-tab.tsx')).NetworkTab),
  },
  {
    group: 'Settings',
    label: 'Access',
    View: lazy(async () => (await import('../people/access-tab.tsx')).AccessTab),
  },
  {
    group: 'Settings',
    label: 'General',
    path: 'settings',
    isShown: ({ may }) => may.manage,
    View: lazy(async () => (await import('./settings.tsx')).Settings),
  },
];
