import type { VNode } from 'preact';
import type { TabProps } from '../app/props.ts';
import { Backups } from './backups.tsx';
import { Databases } from './databases.tsx';
import { HostFolders } from './host-folders.tsx';
import { Schedules } from './schedules.tsx';
import { Volumes } from './volumes.tsx';
import { RunningRestores } from './running-restores.tsx';

export function DataTab({ app, overview }: TabProps): VNode {
  return (
    <>
      <RunningRestores app={app.name} />
      <Databases app={app} />
      <Volumes app={app} overview={overview} />
      <HostFolders app={app.id} />
      <Schedules app={app} />
      <Backups app={app} overview={overview} />
    </>
  );
}
