/* What a power cut or a bad card does to the files of a Docker Engine. */
import assert from 'node:assert/strict';
import { glob, readFile, rm, truncate } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { run } from '../../scripts/lib/kith.ts';

/** Layers are found by a file with a name that no other layer has. */
export class EngineDamage {
  readonly #dir: string;

  /** @param dir holds all files of an Engine that a test has started */
  constructor(dir: string) {
    this.#dir = dir;
  }

  async emptyFile(name: string): Promise<void> {
    for (const path of await this.#find(name)) await truncate(path);
  }

  async removeFile(name: string): Promise<void> {
    for (const path of await this.#find(name)) await rm(path);
  }

  async removeLayerOf(name: string): Promise<void> {
    for (const layer of await this.#layersOf(name)) await rm(layer, { recursive: true });
  }

  /** overlay2 keeps a layer's short name in `link`, and those of the layers below in `lower`. */
  async emptyRecordOf(name: string, record: 'link' | 'lower'): Promise<void> {
    for (const layer of await this.#layersOf(name)) await truncate(join(layer, record));
  }

  /** The Engine reads which folder belongs to a layer only at its start. */
  async emptyEntryOf(name: string): Promise<void> {
    const folders = (await this.#layersOf(name)).map((layer) => basename(layer));
    for await (const path of glob(join(this.#dir, '*/image/overlay2/layerdb/sha256/*/cache-id')))
      if (folders.includes(await readFile(path, 'utf8'))) return await truncate(path);
    assert.fail(`No entry leads to "${name}"`);
  }

  /** On the containerd store, an image's id is the hash of its manifest. */
  async emptyBlobOf(image: string, blob: 'manifest' | 'config'): Promise<void> {
    const blobs = join(this.#dir, 'containerd', 'io.containerd.content.v1.content', 'blobs');
    const pathOf = (digest: string): string => join(blobs, digest.replace(':', '/'));
    const { config } = JSON.parse(await readFile(pathOf(image), 'utf8')) as { config: { digest: string } };
    await truncate(pathOf(blob === 'manifest' ? image : config.digest));
  }

  async #layersOf(name: string): Promise<readonly string[]> {
    return (await this.#find(name)).map((path) => dirname(/^.*?\/(?:diff|fs)(?=\/)/.exec(path)![0]));
  }

  async #find(name: string): Promise<readonly string[]> {
    const inLayer = ['(', '-path', '*/overlay2/*/diff/*', '-o', '-path', '*/snapshots/*/fs/*', ')'];
    const { stdout } = await run('find', [this.#dir, '-name', name, '-type', 'f', ...inLayer]);
    assert.notEqual(stdout, '', `No layer has "${name}"`);
    return stdout.trim().split('\n');
  }
}
