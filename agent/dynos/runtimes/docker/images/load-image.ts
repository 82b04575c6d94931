import { readFile } from 'node:fs/promises';
import { parseImageConfig } from '../../../../../src/lib/images/manifest.ts';
import type { SlugFiles } from '../../../../../src/interfaces/slug-files.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { readZstd } from '../../../../lib/archives/zstd-files.ts';
import type { Engine } from '../../../../lib/docker/engine.ts';
import { heldLayers, loadArchive, type ArchiveLayer } from '../../../../lib/docker/image-archive.ts';
import { storeFactsOf, usesContainerdStore } from '../../../../lib/docker/image-folder.ts';
import { uniqueLayer } from '../../../../lib/docker/unique-layer.ts';
import { measureTar, type TarSize } from '../../../../lib/archives/measure-tar.ts';
import { roomToLoad } from '../../../../lib/docker/image-room.ts';
import { withRoom } from '../../../../lib/files/keep-room.ts';

type Load = {
  readonly engine: Engine;
  readonly slug: SlugFiles;
  readonly tag: string;
  /** Makes the Engine unpack all layers again, because those that it has may be damaged. */
  readonly isAfresh?: boolean;
  readonly signal: AbortSignal;
};

/** Where the image gets an extra, unique layer. See agent/lib/docker/unique-layer.ts. */
type OwnLayer = 'top' | 'bottom' | null;

/**
 * Loads an image, without the layers that the Engine already has. If the Engine rejects that, as after a prune at the
 * same moment, it gets all of them afresh.
 * @returns how many layers were left out
 */
export async function loadImage(load: Load): Promise<number> {
  const { engine, slug, signal } = load;
  const config = await readFile(slug.path);
  const diffs = parseImageConfig(config.toString()).rootfs.diff_ids;
  if (load.isAfresh !== true) {
    const held = await heldLayers(engine, diffs);
    // A Dockerfile that changes only its CMD makes such an image.
    const ownsNone = held === diffs.length && usesContainerdStore(await storeFactsOf(engine));
    try {
      await send(load, config, diffs, held, ownsNone ? 'top' : null);
      return held;
    } catch (error) {
      // A full disk or a stalled Engine would fail again.
      if (signal.aborted || error instanceof PlatformError) throw error;
    }
  }
  await send(load, config, diffs, 0, 'bottom');
  return 0;
}

async function send(
  { engine, slug, tag, signal }: Load,
  config: Buffer,
  diffs: readonly string[],
  held: number,
  own: OwnLayer,
): Promise<void> {
  const sizes: TarSize[] = [];
  const layers: (ArchiveLayer | null)[] = Array.from({ length: held }, () => null);
  for (const { id, path } of slug.layers.slice(held)) {
    const size = await measureTar(path, signal);
    sizes.push(size);
    layers.push({ digest: diffs[layers.length] ?? id, size: size.tarBytes, open: () => readZstd(path) });
  }
  const need = {
    ...(await roomToLoad(engine, sizes)),
    action: 'unpack the image',
    isChore: slug.isChore === true,
  };
  if (own === null) return await withRoom(need, () => loadArchive(engine, { config, layers, tag }, signal));
  const layer = await uniqueLayer();
  const add = <Item>(items: readonly Item[], item: Item): Item[] =>
    own === 'top' ? [...items, item] : [item, ...items];
  const fields = JSON.parse(config.toString()) as { readonly history?: unknown };
  const changed = JSON.stringify({
    ...fields,
    rootfs: { type: 'layers', diff_ids: add(diffs, layer.digest) },
    ...(Array.isArray(fields.history) && { history: add(fields.history, { created_by: 'kith' }) }),
  });
  const image = { config: Buffer.from(changed), layers: add(layers, layer), tag };
  await withRoom(need, () => loadArchive(engine, image, signal));
}
