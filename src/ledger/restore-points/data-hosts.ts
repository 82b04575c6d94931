import type { PeerId } from '../../ids.ts';
import type { View } from '../view.ts';
import { writerOf } from '../volumes/holders.ts';
import { usersOf } from '../volumes/shares.ts';
import type { PointJob } from './point-types.ts';

/** The members that write the job's databases and volumes now. The job runs on the first. */
export function dataHosts(
  view: View,
  { apps, servers = [], caches }: Pick<PointJob, 'apps' | 'servers' | 'caches'>,
): readonly PeerId[] {
  return [...servers, ...apps]
    .flatMap((id) => view.apps.get(id) ?? [])
    .filter(({ destroyed }) => !destroyed)
    .flatMap((app) =>
      [...app.volumes.values()]
        .filter(({ name }) => servers.includes(app.id) || !caches.includes(name))
        .filter((volume) => usersOf(view, app, volume).length > 0)
        .map(writerOf)
        .sort(),
    )
    .filter((peer) => view.members.get(peer)?.state !== 'removed');
}
