import type { BlobId } from '../../ids.ts';
import type { Stack } from '../../ledger/cluster/cluster-types.ts';
import type { View } from '../../ledger/view.ts';

const SPREAD_MS = 3_600_000;

/** The other images of the same stack and architecture, newest first. Empty for any other blob. */
export function relatedImages({ stacks }: Pick<View, 'stacks'>, id: BlobId): readonly BlobId[] {
  const lines = stacks.values().map(({ blob, earlier = [] }) => [blob, ...earlier]);
  return lines.find((line) => line.includes(id))?.filter((blob) => blob !== id) ?? [];
}

/** A host keeps its newest image of each stack, because the next one is made from it. */
export function newestHeldImages(
  { stacks }: Pick<View, 'stacks'>,
  has: (id: BlobId) => boolean,
): readonly BlobId[] {
  return [...stacks.values()].flatMap(({ blob, earlier = [] }) => [blob, ...earlier].find(has) ?? []);
}

/** The image that builds may use while a renewal spreads, which takes minutes on an SD card. */
export function standInFor({ changes, earlier, setAt }: Stack, now: number): BlobId | undefined {
  return changes !== undefined && Math.abs(now - setAt) < SPREAD_MS ? earlier?.[0] : undefined;
}
