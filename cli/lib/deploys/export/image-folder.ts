/*
 * The folder `images` is an unpacked archive for `docker load`. A packed one would need the size of each layer before
 * its first byte. Layers use gzip, because Engines before version 23 cannot read zstd.
 */
import { createHash, hash, type Hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import { dockerArch } from '../../../../src/lib/images/manifest.ts';
import type { ExportFolder } from './export-folder.ts';

/** `diffId` is the digest of the uncompressed tar. */
export type Layer = { readonly file: string; readonly diffId: string };

type Entry = {
  readonly Config: string;
  readonly RepoTags: readonly string[];
  readonly Layers: readonly string[];
};

/** No registry can have this host, so Compose never pulls a stranger's image in place of one that was not loaded. */
export const NO_REGISTRY = 'export.invalid';
/** Larger chunks than zlib's default save trips to its thread pool. */
export const ZLIB_CHUNKS = { chunkSize: 1024 * 1024 };

export class ImageFolder {
  readonly #folder: ExportFolder;
  readonly #entries = new Map<string, Entry>();
  readonly #layers = new Map<string, Layer>();

  constructor(folder: ExportFolder) {
    this.#folder = folder;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** A layer that another app of the export has brought. */
  findLayer(name: string): Layer | undefined {
    return this.#layers.get(name);
  }

  async addLayer(name: string, tar: AsyncIterable<Buffer>): Promise<Layer> {
    const digest = createHash('sha256');
    const file = `${name}.tar.gz`;
    await this.#folder.write(`images/${file}`, gzipped(hashed(tar, digest)));
    const layer = { file, diffId: `sha256:${digest.digest('hex')}` };
    this.#layers.set(name, layer);
    return layer;
  }

  /** Returns the image's full name. */
  async addImage(name: string, config: Buffer, layers: readonly Layer[]): Promise<string> {
    const id = hash('sha256', config);
    const tag = `${NO_REGISTRY}/${name}:${id.slice(0, 12)}`;
    const isSaved = this.#entries.values().some(({ Config }) => Config === `${id}.json`);
    if (!isSaved) await this.#folder.write(`images/${id}.json`, config);
    this.#entries.set(tag, { Config: `${id}.json`, RepoTags: [tag], Layers: layers.map(({ file }) => file) });
    return tag;
  }

  /** Adds an image that has only files, and no settings. */
  addPlainImage(name: string, arch: string, layers: readonly Layer[]): Promise<string> {
    const config = {
      architecture: dockerArch(arch),
      os: 'linux',
      config: { Cmd: ['bash'] },
      rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
    };
    return this.addImage(name, Buffer.from(JSON.stringify(config)), layers);
  }

  async finish(): Promise<void> {
    if (!this.isEmpty)
      await this.#folder.write('images/manifest.json', JSON.stringify([...this.#entries.values()]));
  }
}

export function gzipped(bytes: AsyncIterable<Buffer>): Readable {
  return Readable.from(bytes, { objectMode: false }).compose(createGzip({ level: 1, ...ZLIB_CHUNKS }));
}

export async function* hashed(chunks: AsyncIterable<Buffer>, digest: Hash): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    digest.update(chunk);
    yield chunk;
  }
}
