/*
 * A restored cluster starts before its large volumes are back. The move that gives such a volume to the new host names
 * the backups that have its files. The volume is not ready, and has no folder, until all of its circle has arrived.
 */
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { lostWith } from './lost-volume.ts';
import { sharedVolume, sharesFrom } from './shares.ts';
import type { OwnedVolume } from './tied-volumes.ts';
import type { Volume } from './volume-types.ts';

type Apps = Pick<View, 'apps' | 'members'>;

export const AWAITED_TEXT = 'is still being restored from a backup';

/** False if the host that was to fetch it has been removed. */
export function isAwaited(view: Pick<View, 'members'>, volume: Volume): boolean {
  return volume.awaited !== undefined && lostWith(view, volume) === null;
}

export function awaitedVolumes(view: Apps): readonly OwnedVolume[] {
  return [...view.apps.values()].flatMap((app) => (app.destroyed ? [] : ownAwaited(view, app)));
}

/** The app's own and shared volumes that are awaited. None of its dynos runs meanwhile. */
export function awaitedBy(view: Apps, app: App): readonly OwnedVolume[] {
  const shared = [...app.shares.values()].flatMap((share) => {
    const { owner, volume } = sharedVolume(view, share);
    return owner === null ? [] : ownAwaited(view, owner).filter((each) => each.volume === volume);
  });
  return [...ownAwaited(view, app), ...shared];
}

/** The volumes that are of use only together: those of an app, of its group, and of apps that share volumes with them. */
export function circleOf(view: Pick<View, 'apps'>, first: App): readonly OwnedVolume[] {
  const found = new Map([[first.id, first]]);
  for (const { id, group, shares } of found.values()) {
    const near = [
      ...(group === null ? [] : view.apps.values().filter((each) => each.group?.id === group.id)),
      ...shares.values().map(({ owner }) => view.apps.get(owner)),
      ...sharesFrom(view, id).map(({ app }) => app),
    ];
    for (const app of near) if (app?.destroyed === false) found.set(app.id, app);
  }
  return [...found.values()].flatMap((app) => [...app.volumes.values()].map((volume) => ({ app, volume })));
}

/** The volume that still needs this run's backup, if any. */
export function awaitingRun(view: Apps, run: string): OwnedVolume | undefined {
  return awaitedVolumes(view).find(({ volume }) => volume.awaited?.backups.some((each) => each.run === run));
}

function ownAwaited(view: Apps, app: App): readonly OwnedVolume[] {
  return [...app.volumes.values()]
    .filter((volume) => isAwaited(view, volume))
    .map((volume) => ({ app, volume }));
}
