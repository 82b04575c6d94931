import { createHash } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import { within, type Engine } from '../../../../lib/docker/engine.ts';
import { loadArchive, type ArchiveLayer } from '../../../../lib/docker/image-archive.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';
import { madeUnique } from '../../../../lib/docker/unique-layer.ts';

export type Addition = {
  readonly base: string;
  /** Each is read twice, and must give the same tar. A tar must list all folders above its entries. */
  readonly tars: readonly (() => Readable)[];
  readonly labels: Readonly<Record<string, string>>;
  readonly tag: string;
};

/**
 * Derives an image without reading its base. On the containerd store, `docker commit` would compare the content of
 * every file in the base.
 */
export async function addLayers(
  engine: Engine,
  { base, tars, labels, tag }: Addition,
  signal: AbortSignal,
): Promise<void> {
  const found = await within(STALL_MS, 'a request to inspect an image', engine.getImage(base).inspect());
  const below = found.RootFS.Layers ?? [];
  if (below.length === 0) throw new Error(`the Engine lists no layers for the image ${base}`);
  const added: ArchiveLayer[] = [];
  for (const open of tars) added.push(await measured(await madeUnique(open), signal));
  const config = JSON.stringify({
    architecture: found.Architecture,
    os: found.Os,
    created: new Date().toISOString(),
    config: { ...found.Config, Labels: { ...found.Config?.Labels, ...labels } },
    rootfs: { type: 'layers', diff_ids: [...below, ...added.map(({ digest }) => digest)] },
  });
  await loadArchive(
    engine,
    { config: Buffer.from(config), layers: [...below.map(() => null), ...added], tag },
    signal,
  );
}

async function measured(open: () => Readable, signal: AbortSignal): Promise<ArchiveLayer> {
  const hashed = createHash('sha256');
  let size = 0;
  for await (const chunk of addAbortSignal(signal, open()) as AsyncIterable<Buffer>) {
    hashed.update(chunk);
    size += chunk.length;
  }
  return { digest: `sha256:${hashed.digest('hex')}`, size, open };
}
