/*
 * Both image stores look up an unpacked layer by the hashes in the image's configuration, and open the archive's file
 * only if they find none. So an empty tar can stand in for a layer that the Engine has. If the layer is gone by then,
 * the hash differs and the load fails.
 *
 * The file cannot just be left out. The containerd store would need the layer's exact tar, but keeps only a compressed
 * one after a pull or an import. That store cannot `docker save` a usable copy of an image with stand-ins.
 * @see moby/moby image/tarexport/load.go, and containerd/containerd pkg/rootfs/apply.go
 */
import { hash } from 'node:crypto';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import { asError } from '../../../src/errors.ts';
import { followAnswer } from './docker.ts';
import { unlessGone, within, type Engine } from './engine.ts';
import { sendArchive, STALL_MS } from './send-archive.ts';

const STAND_IN = 'empty.tar';
const EMPTY_TAR_BYTES = 1_024;

/** A tar, which may be compressed. */
export type ArchiveLayer = {
  readonly digest: string;
  readonly size: number;
  readonly open: () => AsyncIterable<Buffer>;
};

export type ArchivedImage = {
  readonly config: Buffer;
  /** Bottom first. Null for a layer that the Engine has already unpacked. */
  readonly layers: readonly (ArchiveLayer | null)[];
  readonly tag: string;
};

export class UnpackError extends Error {
  override readonly name = 'UnpackError';
}

/** Runs `docker load`, which verifies the layers against the configuration. After a failure, the tag is gone. */
export async function loadArchive(engine: Engine, image: ArchivedImage, signal: AbortSignal): Promise<void> {
  const archive = new PassThrough();
  void write(image, archive).catch((error: unknown) => {
    archive.destroy(asError(error));
  });
  try {
    await sendArchive(archive, async (body) =>
      followAnswer(await engine.loadImage(body, { abortSignal: signal }), ({ stream = '' }) => {
        // The containerd store reports this as progress, and keeps the tag.
        if (stream.startsWith('Error unpacking')) throw new UnpackError(stream.trim());
      }),
    );
  } catch (error) {
    await within(STALL_MS, 'a request to remove an image', unlessGone(engine.getImage(image.tag).remove()));
    throw error;
  }
}

/** How many layers from the bottom the Engine has already unpacked, for images other than `except`. */
export async function heldLayers(engine: Engine, diffs: readonly string[], except?: string): Promise<number> {
  let held = 0;
  for (const { Id } of await within(STALL_MS, 'a request to list images', engine.listImages())) {
    if (Id === except) continue;
    // An image that is gone or damaged may belong to someone else, and must not block a load.
    const asking = engine
      .getImage(Id)
      .inspect()
      .catch(() => null);
    const theirs = (await within(STALL_MS, 'a request to inspect an image', asking))?.RootFS?.Layers ?? [];
    const differing = diffs.findIndex((diff, at) => diff !== theirs[at]);
    held = Math.max(held, differing === -1 ? diffs.length : differing);
  }
  return held;
}

async function write({ config, layers, tag }: ArchivedImage, output: Writable): Promise<void> {
  const archive = pack();
  const written = pipeline(Readable.from(archive, { objectMode: false }), output);
  // A reader that gives up fails this before it is awaited, which would otherwise crash the agent.
  written.catch(() => {});
  const Config = `blobs/sha256/${hash('sha256', config)}`;
  archive.entry({ name: Config }, config);
  archive.entry(
    { name: 'manifest.json' },
    JSON.stringify([{ Config, RepoTags: [tag], Layers: layers.map(pathOf) }]),
  );
  for (const [name, layer] of new Map(layers.map((each) => [pathOf(each), each]))) {
    if (layer === null) archive.entry({ name }, Buffer.alloc(EMPTY_TAR_BYTES));
    else
      await pipeline(
        Readable.from(layer.open(), { objectMode: false }),
        archive.entry({ name, size: layer.size }),
      );
  }
  archive.finalize();
  await written;
}

function pathOf(layer: ArchiveLayer | null): string {
  return layer === null ? STAND_IN : `blobs/${layer.digest.replace(':', '/')}`;
}
