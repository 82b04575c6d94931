import { readFile } from 'node:fs/promises';
import { parseImageConfig } from '../../../../../src/lib/images/manifest.ts';
import type { SlugFiles } from '../../../../../src/interfaces/slug-files.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { readZstd } from '../../../../lib/archives/zstd-files.ts';
import type { Engine } from '../../../../lib/docker/engine.ts';
import { heldLayers, loadArchive, type ArchiveLayer } from '../../../../lib/docker/image-archive.ts';
import { measureLayer, mustFitEngine, type LayerSize } from './image-room.ts';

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
  const config = await readFile(slug.path);
  const diffs = parseImageConfig(config.toString()).rootfs.diff_ids;
  const held = await heldLayers(engine, diffs);
  try {
    await send(load, config, diffs, held);
    return held;
  } catch (error) {
    // A full disk or a stalled Engine would fail again.
    if (held === 0 || signal.aborted || error instanceof PlatformError) throw error;
    await send(load, config, diffs, 0);
    return 0;
  }
}

async function send(
  { engine, slug, tag, signal }: Load,
  config: Buffer,
  diffs: readonly string[],
  held: number,
): Promise<void> {
  const sizes: LayerSize[] = [];
  const layers: (ArchiveLayer | null)[] = Array.from({ length: held }, () => null);
  for (const { id, path } of slug.layers.slice(held)) {
    const size = await measureLayer(path, signal);
    sizes.push(size);
    layers.push({ digest: diffs[layers.length] ?? id, size: size.tarBytes, open: () => readZstd(path) });
  }
  await mustFitEngine(engine, sizes);
  await loadArchive(engine, { config, layers, tag }, signal);
}
