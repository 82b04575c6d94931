import type { PlacementPeer, WantedSlot } from './types.ts';
import type { BlobId } from '../../ids.ts';

/** The slot with the slug that a host of this architecture runs. Its generation is the same everywhere. */
export function slotOn(slot: WantedSlot, arch: string | undefined): WantedSlot {
  if (slot.variants === undefined) return slot;
  const { variants, ...shared } = slot;
  return { ...shared, ...variants.find((each) => each.arch === arch) };
}

/** A variant is the second choice: nobody has seen it start, and two builds of one app may not work side by side. */
export function needsVariant({ facts }: PlacementPeer, slot: WantedSlot): boolean {
  return slot.variants !== undefined && slot.arch !== facts.arch;
}

/** What a dyno needs. That is not the stack image which built the slug, unless it is also the `root`. */
export function blobsOfSlot({ slug, layers, stack, root }: WantedSlot): readonly BlobId[] {
  return [slug, ...layers.slice(stack === undefined ? 0 : 1), ...(root === undefined ? [] : [root])];
}
