import { fromValues } from '../../lib/collections/from-values.ts';
import type { PeerId } from '../../ids.ts';
import type { MirrorPart } from '../../interfaces/mirrors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { mayCopyUseReserve } from '../../lib/limits/disk-reserve.ts';
import { isAwaitedVolume } from '../../ledger/apps/trash/awaited-data.ts';

/** The shortest wait between two rounds. */
export const REST_MS = 3_000;

/** Volumes that go to one peer as one instant. `parts` is sorted by volume. */
export type FeedPlan = { readonly to: PeerId; readonly parts: readonly MirrorPart[] };

/** The volumes that should have a mirror, or still have one in their roles. */
export const mirroredIn = fromValues((app: App): OwnedVolume[] =>
  [...app.volumes.values()].flatMap((volume) => {
    const isMirrored = volume.mirror?.isOn === true || mirrorOf(volume) !== null;
    return isMirrored && volume.ready && !app.destroyed ? { app, volume } : [];
  }),
);

/** The feeds that keep the mirrors of this peer's volumes current. */
export function planFeeds(view: View, self: PeerId): readonly FeedPlan[] {
  const plans = new Map<string, FeedPlan>();
  for (const owned of mirroredIn(view.apps).toSorted((a, b) => (a.volume.id < b.volume.id ? -1 : 1))) {
    const { volume } = owned;
    const mirror = mirrorOf(volume);
    if (writerOf(volume) !== self || mirror === null || volume.mirror?.isOn !== true) continue;
    // A folder that is still in the trash would count as lost.
    if (isAwaitedVolume(owned.app, volume)) continue;
    const key = `${mirror.peer} ${tiedVolumes(view, owned)[0]?.volume.id}`;
    const part = { volume: volume.id, source: volume.place.copy, copy: mirror.copy };
    plans.set(key, { to: mirror.peer, parts: [...(plans.get(key)?.parts ?? []), part] });
  }
  return [...plans.values()];
}

/** A peer takes only one feed per volume. */
export function overlap(a: FeedPlan, b: FeedPlan): boolean {
  return a.to === b.to && a.parts.some(({ volume }) => b.parts.some((part) => part.volume === volume));
}

export function mayFeedUseReserve(view: View, { to, parts }: FeedPlan): boolean {
  return mirroredIn(view.apps).some(
    ({ volume }) => parts.some((part) => part.volume === volume.id) && mayCopyUseReserve(view, volume, to),
  );
}
