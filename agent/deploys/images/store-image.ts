import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { Expansion } from '../../../src/deploys/images/expansion.ts';
import { nodeArch, parseImageConfig } from '../../../src/lib/images/manifest.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { ImageSource } from '../../../src/interfaces/images.ts';
import { CONTAINER_STACK } from '../../../src/stacks.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { isLayer, readLayerRecord, storeLayer, writeLayerRecord, type Part } from '../lib/image-layers.ts';
import { renewBlob } from '../../lib/files/renew-blob.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { clusterLayers, isFetched, type ClusterLayerParts } from './cluster-layers.ts';

export type ImageStore = ClusterLayerParts & {
  readonly blobs: Pick<Blobs, 'write'>;
  /** The file that maps layer digests to blobs. All apps share it, so it lists only verified layers. */
  readonly recordPath: string;
};

/** Keeps the network busy, and leaves half of Node's four threads to the ledger. */
const LAYERS_AT_ONCE = 2;

/** Stores an image's configuration and layers as a slug of the app. The caller adds the process types. */
export async function storeImageSlug(
  store: ImageStore,
  app: Pick<App, 'recent'>,
  image: ImageSource,
  signal: AbortSignal,
): Promise<SlugRef> {
  const { blobs, recordPath } = store;
  const { architecture, rootfs } = parseImageConfig(image.config.toString());
  const diffs = rootfs.diff_ids;
  const expansion = new Expansion(diffs);
  const recorded = await readLayerRecord(recordPath, blobs);
  const claimed = await clusterLayers(store, app, hash('sha256', image.config), signal);
  const failed = new AbortController();
  const until = AbortSignal.any([signal, failed.signal]);
  const reuse = async (diff: string): Promise<Part | undefined> => {
    const [own, shared] = [recorded.get(diff), claimed.get(diff)];
    // The released copy is better, because other hosts have it.
    const isShared =
      shared !== undefined &&
      shared.id !== own?.id &&
      (await isFetched(store, shared.id, until)) &&
      (await isLayer(blobs.path(shared.id), diff, expansion, until));
    const found = isShared ? shared : own;
    return found !== undefined && (await renewBlob(blobs, found.id)) ? found : undefined;
  };
  const layers = new Map<string, Part>();
  const writes = new Semaphore(1);
  const obtain = async (diff: string): Promise<void> => {
    const layer =
      (await reuse(diff)) ??
      (await storeLayer(image.openLayer(diffs.indexOf(diff), until), diff, blobs, expansion));
    layers.set(diff, layer);
    if (layer.id === recorded.get(diff)?.id || expansion.isInflated(diff)) return;
    // At once, so that the next attempt skips this layer even if the agent is killed.
    await writes.run(signal, async () =>
      writeLayerRecord(recordPath, (await readLayerRecord(recordPath, blobs)).set(diff, layer)),
    );
  };
  const turns = new Semaphore(LAYERS_AT_ONCE);
  await Promise.all(
    [...new Set(diffs)].map((diff) =>
      turns.run(until, () => obtain(diff)).catch((error: unknown) => failed.abort(error)),
    ),
  );
  until.throwIfAborted();
  for (const warning of expansion.warnings()) image.warn(warning);
  return {
    ...(await blobs.write(Readable.from([image.config]))),
    arch: nodeArch(architecture),
    stack: CONTAINER_STACK,
    format: 'image',
    layers: diffs.flatMap((diff) => layers.get(diff) ?? []),
    processTypes: {},
    commit: null,
    buildpack: null,
    source: null,
  };
}
