import { posix } from 'node:path';
import { pipeline, type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { Container } from 'dockerode';
import { extract, type Header } from 'tar-stream';
import { createContainer, inspectContainer, statusOf, within } from '../../../../lib/docker/engine.ts';
import { helperContainer } from '../labels.ts';
import { removeContainer } from '../own-containers.ts';
import { realPathOf } from '../own-files.ts';
import type { DockerParts } from '../parts.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';

const TEXT_BYTES_MAX = 2 ** 20;
const LINKS_MAX = 8;

type Parts = Pick<DockerParts, 'engine' | 'peer'>;

/** Reads an image's files through a container that is created at the first read and never started. */
export class ImageFiles implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #image: string;
  #container: Container | null = null;

  constructor(parts: Parts, image: string) {
    this.#parts = parts;
    this.#image = image;
  }

  /** On the containerd store, an interrupted import or load leaves an image packed until it gets a container. */
  async unpack(): Promise<void> {
    await this.#open();
  }

  /** A tar of the folder as `.`, or null if the image lacks it. */
  folder(path: string): Promise<Readable | null> {
    return this.#archive(`${path}/.`);
  }

  /** A tar of all files, or of a folder at the top under its name. */
  async pack(folder?: string): Promise<Readable> {
    const container = await this.#open();
    const packing = folder === undefined ? container.export() : container.getArchive({ path: folder });
    return (await within(STALL_MS, 'a request to copy files', packing)) as Readable;
  }

  /** Describes a file, folder or link. Null if the image lacks it. */
  async header(path: string): Promise<Header | null> {
    const archive = await this.#archive(path);
    if (archive === null) return null;
    try {
      for await (const { header } of pipeline(archive, extract(), () => {})) return header;
      return null;
    } finally {
      archive.destroy();
    }
  }

  async realPath(path: string): Promise<string> {
    return await realPathOf(await this.#open(), path, new Map([['/', '/']]));
  }

  /** A small file's content. Empty if the image lacks it. */
  async text(path: string, linksLeft: number = LINKS_MAX): Promise<string> {
    const archive = await this.#archive(path);
    if (archive === null) return '';
    let [content, link] = ['', ''];
    // A failure of the pipeline also ends the loop with that error.
    for await (const entry of pipeline(archive, extract(), () => {})) {
      const { type, linkname, size } = entry.header;
      if (type === 'symlink') link = linkname ?? '';
      if (type === 'file' && size <= TEXT_BYTES_MAX) content = await text(entry);
      else entry.resume();
    }
    if (link === '' || linksLeft === 0) return content;
    return await this.text(posix.resolve(posix.dirname(path), link), linksLeft - 1);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#container === null) return;
    await within(
      STALL_MS,
      'a request to remove a container',
      removeContainer(this.#parts.engine, this.#container.id),
    );
  }

  async #open(): Promise<Container> {
    const { engine, peer } = this.#parts;
    const options = {
      ...helperContainer('image-reader', { image: this.#image, peer }),
      Cmd: ['true'],
      NetworkDisabled: true,
    };
    this.#container ??= await createContainer(engine, options, STALL_MS);
    return this.#container;
  }

  async #archive(path: string): Promise<Readable | null> {
    const container = await this.#open();
    try {
      return (await within(STALL_MS, 'a request to copy files', container.getArchive({ path }))) as Readable;
    } catch (error) {
      if (statusOf(error) !== 404) throw error;
      // The status is the same if the container was removed, which must not pass for a missing file.
      await inspectContainer(container, STALL_MS);
      return null;
    }
  }
}
