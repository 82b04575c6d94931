import { readFile } from 'node:fs/promises';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { parseImageConfig } from '../../../src/lib/images/manifest.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { Part } from '../lib/image-layers.ts';

export type ClusterLayerParts = {
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly blobs: Pick<Blobs, 'has' | 'path' | 'fetch'>;
  readonly holders: (blob: BlobId) => readonly PeerId[];
};

/**
 * The layers that released images claim to have, by digest. Users can upload releases, so verify a layer before using it.
 * The app's own images come first. Of other apps, only the newest image counts, and only if that costs no request.
 * @param wanted the id of the image that needs the layers
 */
export async function clusterLayers(
  parts: ClusterLayerParts,
  app: Pick<App, 'recent'>,
  wanted: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Part>> {
  const { localPeer, blobs } = parts;
  const others = [...localPeer.view().apps.values()]
    .flatMap(({ recent }) => imagesOf(recent.slugs.slice(0, 1)))
    .filter(({ id }) => id === wanted || blobs.has(id));
  const found = new Map<string, Part>();
  for (const { id, layers = [] } of [...imagesOf(app.recent.slugs), ...others]) {
    if (!(await isFetched(parts, id, signal))) continue;
    const diffs = await readFile(blobs.path(id), 'utf8')
      .then((text) => parseImageConfig(text).rootfs.diff_ids)
      .catch(() => []);
    for (const [at, diff] of diffs.entries()) {
      const layer = layers[at];
      if (layer !== undefined && !found.has(diff)) found.set(diff, layer);
    }
  }
  return found;
}

export async function isFetched(
  { blobs, holders }: ClusterLayerParts,
  id: BlobId,
  signal: AbortSignal,
): Promise<boolean> {
  const from = holders(id);
  if (from.length > 0) await blobs.fetch(id, from, signal).catch(() => signal.throwIfAborted());
  return blobs.has(id);
}

function imagesOf(slugs: App['recent']['slugs']): readonly Pick<SlugRef, 'id' | 'layers'>[] {
  return slugs.flatMap(({ slug }) =>
    slug.format === 'image' ? [slug, ...Object.values(slug.images ?? {})] : [],
  );
}
