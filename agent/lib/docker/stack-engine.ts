import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { createZstdCompress, createZstdDecompress } from 'node:zlib';
import type Docker from 'dockerode';
import { LARGE_CHUNKS } from '../archives/zstd-files.ts';
import { followAnswer } from './docker.ts';
import { findEngine, inspectContainer, nullIfNotFound, within } from './engine.ts';
import { helperName } from './helper-name.ts';

/** A Docker image. `blob` is the value of its `STACK_LABEL`. */
export type EngineImage = { readonly blob: string | null };

/** The label that records which blob a stack image was imported from. */
export const STACK_LABEL = 'kith.stack';

/** Each peer has its own tag here; see agent/deploys/stack/helper-image.ts. */
export const HELPER_REPOSITORY = 'kith/helpers';
/** Marks an image that is not a whole stack. */
export const HELPER_LABEL = 'kith.helpers';

const ASK_MS_MAX = 60_000;

/** Docker operations on stack images. */
export class StackEngine {
  readonly #docker: Docker;

  constructor(docker: Docker) {
    this.#docker = docker;
  }

  /** Null when the Engine has no image of this name. */
  async image(name: string): Promise<EngineImage | null> {
    const inspecting = this.#docker.getImage(name).inspect().catch(nullIfNotFound);
    const found = await within(ASK_MS_MAX, 'a request to inspect the stack image', inspecting);
    return found === null ? null : { blob: found.Config.Labels?.[STACK_LABEL] ?? null };
  }

  /** Gives a container's image this name again, if the container was created from that name. */
  async restoreName(name: string, container: string): Promise<void> {
    const { Config, Image } = await inspectContainer(this.#docker.getContainer(container), ASK_MS_MAX);
    if (Config.Image === name) await this.tag(Image, name);
  }

  /** Containers keep an image that they use. */
  async untag(name: string): Promise<void> {
    const removing = this.#docker.getImage(name).remove({ force: true }).catch(nullIfNotFound);
    await within(ASK_MS_MAX, 'a request to remove an image', removing);
  }

  async tag(image: string, name: string): Promise<void> {
    await within(ASK_MS_MAX, 'a request to tag an image', this.#docker.getImage(image).tag(splitName(name)));
  }

  /** Creates an image from a `.tar.zst` of a root file system. */
  async import(
    name: string,
    blob: string,
    path: string,
    signal: AbortSignal,
    onProgress?: (percent: number) => void,
  ): Promise<void> {
    const { size } = await stat(path);
    const file = createReadStream(path, { signal });
    file.on('data', () => onProgress?.(Math.floor((100 * file.bytesRead) / size)));
    const tar = createZstdDecompress(LARGE_CHUNKS);
    file.on('error', (error) => tar.destroy(error));
    try {
      const progress = await this.#docker.importImage(file.pipe(tar), {
        ...splitName(name),
        changes: [`LABEL ${STACK_LABEL}=${blob}`, 'CMD ["bash"]'],
        abortSignal: signal,
      });
      await followAnswer(progress);
    } finally {
      file.destroy();
      tar.destroy();
    }
  }

  /**
   * Exports an image's files as a `.tar.zst`, from which `import` can create an equivalent image.
   * @param store stores the archive as a blob. The image is then labelled as if it had been imported from that blob.
   */
  async share<Stored extends { readonly id: string }>(
    name: string,
    store: (packed: Readable) => Promise<Stored>,
    signal: AbortSignal,
  ): Promise<Stored> {
    const container = await this.#containerOf(name);
    try {
      const files = (await container.export({ abortSignal: signal })) as Readable;
      const packed = files.compose(createZstdCompress(LARGE_CHUNKS), { signal }) as Readable;
      const stored = await store(packed);
      await container.commit({
        ...splitName(name),
        changes: [`LABEL ${STACK_LABEL}=${stored.id}`],
        abortSignal: signal,
      });
      return stored;
    } finally {
      await container.remove({ force: true });
    }
  }

  /** Streams an image's files as a `.tar.zst`, and leaves the image as it is. */
  pack(name: string): Readable {
    return Readable.from(this.#files(name), { objectMode: false }).compose(createZstdCompress(LARGE_CHUNKS));
  }

  async *#files(name: string): AsyncGenerator<Buffer> {
    const container = await this.#containerOf(name);
    try {
      yield* (await container.export()) as Readable;
    } finally {
      await container.remove({ force: true, v: true });
    }
  }

  /** Docker can only export a whole file system from a container. This one is never started. */
  #containerOf(name: string): Promise<Docker.Container> {
    return this.#docker.createContainer({
      name: helperName('stack-export'),
      Image: name,
      Cmd: ['bash'],
      NetworkDisabled: true,
    });
  }

  async pull(name: string, signal: AbortSignal): Promise<void> {
    await followAnswer(await this.#docker.pull(name, { abortSignal: signal }));
  }
}

/** Returns null if this host's Engine is unreachable. */
export async function findStackEngine(): Promise<StackEngine | null> {
  const engine = await findEngine();
  return engine === null ? null : new StackEngine(engine);
}

/** `localhost:5000/a/b:c` is the repository `localhost:5000/a/b` and the tag `c`. */
export function splitName(name: string): { readonly repo: string; readonly tag: string } {
  const at = name.indexOf(':', name.lastIndexOf('/') + 1);
  return at < 0 ? { repo: name, tag: 'latest' } : { repo: name.slice(0, at), tag: name.slice(at + 1) };
}
