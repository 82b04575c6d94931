import type { VolumeId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { containerRulesOf } from '../../ledger/containers/container-of.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import type { View } from '../../ledger/view.ts';
import { mountedByOneOff } from '../../ledger/volumes/lent-volumes.ts';
import { sharesFrom } from '../../ledger/volumes/shares.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';

/** A dyno that is about to start, with the slug of its release. */
export type Starter = { readonly app: App; readonly type: string; readonly slug: SlugRef | null };

/** Whether dynos that may run as another user can write to the volume. A change of its owner would lock them out. */
export function hasOtherWriters(view: Pick<View, 'apps'>, starter: Starter, id: VolumeId): boolean {
  const { owner, volume, share } =
    mountedByOneOff(view, starter, true).find((each) => each.volume?.id === id) ?? {};
  // The mount was removed while this dyno was starting.
  if (owner == null || volume == null) return true;
  const serving = currentSlug(starter.app);
  const isBorrowed = (share ?? volume.mount)?.type !== starter.type;
  // A release command may bring an image with another user, and the old image serves on if the command fails.
  if (isBorrowed && serving !== null && serving.id !== starter.slug?.id)
    if (serving.format === 'image' || starter.slug?.format === 'image') return true;
  const writers = [
    ...(volume.mount === null ? [] : [{ app: owner, type: volume.mount.type }]),
    ...sharesFrom(view, owner.id, id).filter(({ isReadOnly }) => !isReadOnly),
  ];
  return writers.some(({ app, type }) => {
    const slug = app.id === starter.app.id ? starter.slug : currentSlug(app);
    return userOf({ app, type, slug }) !== userOf(starter);
  });
}

/** Equal results mean the same user. Only an image itself knows its users, so two images always differ. */
function userOf({ app, type, slug }: Starter): string {
  if (slug === null) return 'unknown';
  const rules = containerRulesOf(app, type, slug);
  return rules === null ? 'dyno' : JSON.stringify([slugFor(slug, type).id, rules.user, rules.mayBeRoot]);
}
