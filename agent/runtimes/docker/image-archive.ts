import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { pack } from 'tar-stream';
import type { SlugFiles } from '../../../src/interfaces/slug-files.ts';
import type { LayerSize } from './image-room.ts';

/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNK_BYTES = 512 * 1024;

/**
 * Builds a `docker load` archive from an image's configuration and layers. The Engine verifies the layers against the
 * hashes in the configuration.
 * @param sizes from `measureLayer`, because a tar needs each entry's size up front
 * @param tag name for the loaded image
 */
export function imageArchive(slug: SlugFiles, sizes: readonly LayerSize[], tag: string): Readable {
  const output = new PassThrough();
  void write(slug, sizes, tag, output).catch((error: unknown) => {
    output.destroy(error instanceof Error ? error : new Error(String(error)));
  });
  return output;
}

async function write(
  { id, path, layers }: SlugFiles,
  sizes: readonly LayerSize[],
  tag: string,
  output: Writable,
): Promise<void> {
  const archive = pack();
  const written = pipeline(Readable.from(archive, { objectMode: false }), output);
  // A reader that gives up fails this before it is awaited, which would otherwise crash the agent.
  written.catch(() => {});
  const config = `${id}.json`;
  const names = layers.map((layer, index) => `${index}-${layer.id}/layer.tar`);
  archive.entry({ name: config }, await readFile(path));
  archive.entry(
    { name: 'manifest.json' },
    JSON.stringify([{ Config: config, RepoTags: [tag], Layers: names }]),
  );
  for (const [index, layer] of layers.entries()) {
    const entry = archive.entry({ name: names[index] ?? '', size: sizes[index]?.tarBytes ?? 0 });
    await unpack(layer.path, entry);
  }
  archive.finalize();
  await written;
}

function unpack(path: string, to: NodeJS.WritableStream): Promise<void> {
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES });
  return pipeline(file, createZstdDecompress({ chunkSize: CHUNK_BYTES }), to);
}
