import { readFile } from 'node:fs/promises';
import { parseImageConfig } from '../../../../../src/lib/images/manifest.ts';
import type { SlugFiles } from '../../../../../src/interfaces/slug-files.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { followAnswer } from '../../../../lib/docker/docker.ts';
import { unlessGone, within, type Engine } from '../../../../lib/docker/engine.ts';
import { usesContainerdStore } from '../../../../lib/docker/image-folder.ts';
import { factsOf } from '../engine-facts.ts';
import { imageArchive, type ArchivedImage, type ArchiveLayer } from './image-archive.ts';
import { measureLayer, mustFitEngine, type LayerSize } from './image-room.ts';
import { sendArchive, STALL_MS } from '../../../../lib/docker/send-archive.ts';

const UNMEASURED: LayerSize = { tarBytes: 0, diskBytes: 0 };

type Load = {
  readonly engine: Engine;
  readonly slug: SlugFiles;
  readonly tag: string;
  readonly signal: AbortSignal;
};

/**
 * Loads an image, without the layers that the Engine already has. If the Engine rejects that, as after a prune at the
 * same moment, it gets all of them.
 * @returns how many layers were left out
 */
export async function loadImage(load: Load): Promise<number> {
  const { engine, slug, signal } = load;
  const isContainerd = usesContainerdStore(await factsOf(engine));
  const config = await readFile(slug.path);
  const diffs = parseImageConfig(config.toString()).rootfs.diff_ids;
  const held = await heldLayers(engine, diffs);
  try {
    await send(load, diffs, { config, held, layout: isContainerd && held > 0 ? 'oci' : 'docker' });
    return held;
  } catch (error) {
    // A full disk or a stalled Engine would fail again.
    if (held === 0 || signal.aborted || error instanceof PlatformError) throw error;
    await send(load, diffs, { config, held: 0, layout: 'docker' });
    return 0;
  }
}

async function send(
  { engine, slug, tag, signal }: Load,
  diffs: readonly string[],
  how: Pick<ArchivedImage, 'config' | 'held' | 'layout'>,
): Promise<void> {
  const layers: (ArchiveLayer & LayerSize)[] = [];
  for (const [at, { id, path }] of slug.layers.entries()) {
    // Only an OCI manifest states the sizes of layers that are left out.
    const { tarBytes, diskBytes } =
      at < how.held && how.layout === 'docker' ? UNMEASURED : await measureLayer(path, signal);
    layers.push({ path, diff: diffs[at] ?? id, tarBytes, diskBytes });
  }
  await mustFitEngine(engine, layers.slice(how.held));
  try {
    await sendArchive(imageArchive({ ...how, layers, tag }), async (body) =>
      followAnswer(await engine.loadImage(body, { abortSignal: signal }), ({ stream = '' }) => {
        // The containerd store reports this as progress, and keeps the tag.
        if (stream.startsWith('Error unpacking')) throw new Error(stream.trim());
      }),
    );
    if (how.layout === 'oci') await mustBeComplete(engine, tag);
  } catch (error) {
    await within(STALL_MS, 'a request to remove an image', unlessGone(engine.getImage(tag).remove()));
    throw error;
  }
}

/**
 * After `docker pull`, the containerd store has a layer only in compressed form. Engine 26 then hides the image, so it
 * would never be collected. Engines 28 and 29.0 list it, but describe it without layers, command, user or ports.
 */
async function mustBeComplete(engine: Engine, tag: string): Promise<void> {
  const listing = engine.listImages({ filters: { reference: [tag] } });
  const isListed = (await within(STALL_MS, 'a request to list images', listing)).length > 0;
  if (!isListed || (await layersOf(engine, tag)).length === 0) throw new Error('the image is incomplete');
}

/** Empty if the image is gone or damaged. It may belong to someone else, and must not block a load. */
async function layersOf(engine: Engine, image: string): Promise<readonly string[]> {
  const asking = engine
    .getImage(image)
    .inspect()
    .catch(() => null);
  return (await within(STALL_MS, 'a request to inspect an image', asking))?.RootFS.Layers ?? [];
}

/** How many layers from the bottom the Engine has already unpacked. */
async function heldLayers(engine: Engine, diffs: readonly string[]): Promise<number> {
  let held = 0;
  for (const { Id } of await within(STALL_MS, 'a request to list images', engine.listImages())) {
    const theirs = await layersOf(engine, Id);
    const differing = diffs.findIndex((diff, at) => diff !== theirs[at]);
    held = Math.max(held, differing === -1 ? diffs.length : differing);
  }
  return held;
}
