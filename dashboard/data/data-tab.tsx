import type { VNode } from 'preact';
import type { TabProps } from '../app/props.ts';
import { Backups } from './backups.tsx';
import { Databases } from './databases.tsx';
import { Schedules } from './schedules.tsx';
import { Volumes } from './volumes.tsx';

export function DataTab({ app, overview }: TabProps): VNode {
  return (
    <>
      <Databases app={app} />
      <Volumes app={app} overview={overview} />
      <Schedules app={app} />
      <Backups app={app} overview={overview} />
    </>
  );
}
