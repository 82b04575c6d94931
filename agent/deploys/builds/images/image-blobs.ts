import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type Docker from 'dockerode';
import { extract } from 'tar-stream';
import { PlatformError } from '../../../../src/errors.ts';
import { withoutArgs } from '../../../../src/deploys/builds/build-args.ts';
import { Expansion } from '../../../../src/deploys/images/expansion.ts';
import { JSON_BYTES_MAX, LAYERS_MAX } from '../../../../src/lib/images/manifest.ts';
import type { Blobs } from '../../../../src/interfaces/blobs.ts';
import { readLayerRecord, storeLayer, writeLayerRecord, type Part } from '../../lib/image-layers.ts';
import { PROGRESS_MS } from './base-images.ts';

export type ImageParts = {
  readonly config: Part;
  readonly layers: readonly Part[];
  readonly warnings: readonly string[];
};

/** The total compressed size of all layers. */
const IMAGE_BYTES_MAX = 2 * 1024 ** 3;

type Archive = {
  readonly config: Buffer;
  /** Each layer's path in the archive and the hash of its tar, bottom layer first. */
  readonly layers: readonly { readonly path: string; readonly diff: string }[];
};

/**
 * Exports a Docker image to the blob store: its configuration, and each layer compressed with zstd. The file
 * at `recordPath` maps layer hashes to blobs, so that shared layers are stored once.
 * @param args the build's secrets, which the configuration must not record
 * @throws PlatformError `build_failed` if the image is too large
 */
export async function storeImage(
  image: Docker.Image,
  blobs: Pick<Blobs, 'has' | 'write'>,
  recordPath: string,
  signal: AbortSignal,
  print: (line: string) => void,
  args: Readonly<Record<string, string>> = {},
): Promise<ImageParts> {
  using _ = setInterval(() => print('       Still storing...'), PROGRESS_MS);
  const archive = await readArchive(image, signal);
  const known = await readLayerRecord(recordPath, blobs);
  const missing = new Map(
    archive.layers.filter(({ diff }) => !known.has(diff)).map(({ path, diff }) => [path, diff]),
  );
  const expansion = new Expansion(archive.layers.map(({ diff }) => diff));
  let bytes = 0;
  if (missing.size > 0) {
    await eachEntry(image, signal, async (path, _link, entry) => {
      const diff = missing.get(path);
      if (diff === undefined || entry === null || known.has(diff)) return;
      const part = await storeLayer(entry, diff, blobs, expansion);
      known.set(diff, part);
    });
    await writeLayerRecord(recordPath, new Map([...known].filter(([diff]) => !expansion.isInflated(diff))));
  }
  const layers = archive.layers.map(({ diff }) => mustHave(known.get(diff), diff));
  for (const layer of layers) bytes += layer.bytes;
  if (bytes > IMAGE_BYTES_MAX) {
    const limit = `${IMAGE_BYTES_MAX / 1024 ** 2}M`;
    throw new PlatformError('build_failed', `The image is too large: its layers exceed ${limit}`, {
      hint: 'Use a smaller base image or a multi-stage build',
    });
  }
  const hasArgs = Object.keys(args).length > 0;
  const stored = hasArgs ? Buffer.from(withoutArgs(archive.config.toString(), args)) : archive.config;
  const config = await blobs.write(Readable.from([stored]));
  return { config, layers, warnings: expansion.warnings() };
}

/** Reads the manifest and configuration from `docker save`, discarding layer content. */
async function readArchive(image: Docker.Image, signal: AbortSignal): Promise<Archive> {
  const texts = new Map<string, Buffer>();
  const links = new Map<string, string>();
  await eachEntry(image, signal, async (path, link, entry, size) => {
    if (link !== null) links.set(path, posix.join(posix.dirname(path), link));
    else if (entry !== null && size <= JSON_BYTES_MAX) {
      const bytes = await buffer(entry);
      // JSON starts with `{` (0x7b) or `[` (0x5b). A layer's tar starts with a file name.
      if (bytes[0] === 0x7b || bytes[0] === 0x5b) texts.set(path, bytes);
    }
  });
  const manifest = JSON.parse(texts.get('manifest.json')?.toString('utf8') ?? '[]') as readonly {
    readonly Config: string;
    readonly Layers: readonly string[];
  }[];
  const [first] = manifest;
  const config = texts.get(first?.Config ?? '');
  if (first === undefined || config === undefined) throw broken('it has no manifest');
  const diffs = (JSON.parse(config.toString('utf8')) as { rootfs: { diff_ids: readonly string[] } }).rootfs
    .diff_ids;
  if (diffs.length !== first.Layers.length || diffs.length > LAYERS_MAX) {
    throw broken(`it lists ${first.Layers.length} layers and ${diffs.length} hashes`);
  }
  // Docker may write a repeated layer as a symlink to its first occurrence.
  const layers = first.Layers.map((path, at) => ({ path: links.get(path) ?? path, diff: diffs[at] ?? '' }));
  return { config, layers };
}

type OnEntry = (path: string, link: string | null, entry: Readable | null, size: number) => Promise<void>;

async function eachEntry(image: Docker.Image, signal: AbortSignal, onEntry: OnEntry): Promise<void> {
  const entries = extract();
  const fed = pipeline(await image.get(), entries, { signal });
  // The loop below throws the same error.
  fed.catch(() => undefined);
  for await (const entry of entries) {
    const { name, type, linkname, size } = entry.header;
    const content = type === 'file' ? (entry as unknown as Readable) : null;
    await onEntry(posix.normalize(name), type === 'symlink' ? (linkname ?? '') : null, content, size ?? 0);
    entry.resume();
  }
  await fed;
}

function mustHave(part: Part | undefined, diff: string): Part {
  if (part !== undefined) return part;
  throw broken(`layer ${diff} is missing`);
}

function broken(found: string): PlatformError {
  return new PlatformError('internal', `Cannot export the image from the Docker Engine: ${found}`);
}
