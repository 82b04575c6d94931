import { hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createZstdDecompress } from 'node:zlib';
import { pack } from 'tar-stream';
import { asError } from '../../../../../src/errors.ts';

/** Each chunk costs a trip to the thread pool, and the default is 16 KiB. */
const CHUNK_BYTES = 512 * 1024;
const OCI = 'application/vnd.oci.image';

export type ArchiveLayer = {
  /** The stored blob. */
  readonly path: string;
  /** The digest of its tar. */
  readonly diff: string;
  readonly tarBytes: number;
};

export type ArchivedImage = {
  readonly config: Buffer;
  /** Bottom first. */
  readonly layers: readonly ArchiveLayer[];
  /** How many layers from the bottom to leave out. */
  readonly held: number;
  readonly tag: string;
  /**
   * The classic image store reads `docker`, and opens only the layers that it lacks. The containerd store rejects that
   * layout if a file is missing, but not `oci`.
   */
  readonly layout: 'docker' | 'oci';
};

type Texts = Readonly<Record<string, string | Buffer>>;

/** Builds a `docker load` archive. The Engine verifies the layers against the hashes in the configuration. */
export function imageArchive(image: ArchivedImage): Readable {
  const output = new PassThrough();
  void write(image, output).catch((error: unknown) => {
    output.destroy(asError(error));
  });
  return output;
}

async function write(image: ArchivedImage, output: Writable): Promise<void> {
  const archive = pack();
  const written = pipeline(Readable.from(archive, { objectMode: false }), output);
  // A reader that gives up fails this before it is awaited, which would otherwise crash the agent.
  written.catch(() => {});
  const texts = image.layout === 'oci' ? ociTexts(image) : dockerTexts(image);
  for (const [name, text] of Object.entries(texts)) archive.entry({ name }, text);
  const sent = new Map(image.layers.slice(image.held).map((layer) => [pathOf(layer.diff), layer]));
  for (const [name, { path, tarBytes }] of sent) await unpack(path, archive.entry({ name, size: tarBytes }));
  archive.finalize();
  await written;
}

function dockerTexts({ config, layers, tag }: ArchivedImage): Texts {
  const name = pathOf(digestOf(config));
  const manifest = { Config: name, RepoTags: [tag], Layers: layers.map(({ diff }) => pathOf(diff)) };
  return { [name]: config, 'manifest.json': JSON.stringify([manifest]) };
}

function ociTexts({ config, layers, tag }: ArchivedImage): Texts {
  const mediaType = `${OCI}.manifest.v1+json`;
  const manifest = JSON.stringify({
    schemaVersion: 2,
    mediaType,
    config: { mediaType: `${OCI}.config.v1+json`, digest: digestOf(config), size: config.length },
    layers: layers.map(({ diff, tarBytes }) => ({
      mediaType: `${OCI}.layer.v1.tar`,
      digest: diff,
      size: tarBytes,
    })),
  });
  const annotations = { 'io.containerd.image.name': `docker.io/${tag}` };
  const entry = { mediaType, digest: digestOf(manifest), size: manifest.length, annotations };
  return {
    'oci-layout': JSON.stringify({ imageLayoutVersion: '1.0.0' }),
    'index.json': JSON.stringify({ schemaVersion: 2, manifests: [entry] }),
    [pathOf(entry.digest)]: manifest,
    [pathOf(digestOf(config))]: config,
  };
}

function digestOf(content: string | Buffer): string {
  return `sha256:${hash('sha256', content)}`;
}

function pathOf(digest: string): string {
  return `blobs/${digest.replace(':', '/')}`;
}

function unpack(path: string, to: NodeJS.WritableStream): Promise<void> {
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES });
  return pipeline(file, createZstdDecompress({ chunkSize: CHUNK_BYTES }), to);
}
