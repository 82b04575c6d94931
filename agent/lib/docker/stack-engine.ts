import { hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { createZstdCompress, createZstdDecompress } from 'node:zlib';
import type Docker from 'dockerode';
import { STACKS } from '../../../src/stacks.ts';
import { oneAtATime } from '../waiting/one-at-a-time.ts';
import { unlessAborted } from '../waiting/unless-aborted.ts';
import { LARGE_CHUNKS } from '../archives/zstd-files.ts';
import { followAnswer } from './docker.ts';
import { discardImages, whyUnusable, type TestLabels } from './damaged-images.ts';
import { findEngine, isRefusal, nullIfNotFound, reasonOf, statusOf, within } from './engine.ts';
import { roomToImport } from './image-room.ts';
import { measureTar } from '../archives/measure-tar.ts';
import { withRoom } from '../files/keep-room.ts';
import type { RoomNeed } from '../../../src/lib/limits/no-room.ts';
import { helperName } from './helper-name.ts';
import { sendArchive } from './send-archive.ts';
import { madeUnique } from './unique-layer.ts';

/** A Docker image. `blob` is the value of its `STACK_LABEL`. */
export type EngineImage = { readonly blob: string | null };

type ImportOptions = { readonly isChore?: boolean; readonly onProgress?: (percent: number) => void };

/** The label that records which blob a stack image was imported from. */
export const STACK_LABEL = 'kith.stack';

/** Each peer has its own tag here; see agent/deploys/stack/helper-image.ts. */
export const HELPER_REPOSITORY = 'kith/helpers';
/** Marks an image that is not a whole stack. */
export const HELPER_LABEL = 'kith.helpers';

/** Owns the tag of a stack that lost its name to a newer one. Any peer's collection removes that tag. */
export const FORMER = 'former';

const ASK_MS_MAX = 60_000;
/** At its start, overlay2 forgets a layer whose record is damaged. The record stays, and blocks the same layer for good. */
const LAYER_IN_THE_WAY = /layerdb.*(?:file exists|directory not empty)/;
/** Dynos, builds and the stack keeper all want a new stack at once. The first imports it, and the others find it. */
const inTurn = oneAtATime();
let latest: { readonly blob: string; readonly unpacking: Promise<void> } | undefined;
/** Blobs whose image was damaged. The Engine would reuse its layer for an ordinary import. */
const damaged = new Set<string>();

/** The containerd store shows an image while it is still unpacking it. Using it then would unpack it twice. */
export async function endOfImport(blob: string): Promise<void> {
  if (latest?.blob === blob) await Promise.allSettled([latest.unpacking]);
}

/** The name under which `owner` keeps a stack that slugs run on. */
export function rootName(owner: string, blob: string): string {
  return `kith/layer:${owner}.${hash('sha256', blob)}`;
}

/** Docker operations on stack images. */
export class StackEngine {
  readonly #docker: Docker;

  constructor(docker: Docker) {
    this.#docker = docker;
  }

  /** Null when the Engine has no image of this name, or cannot read it. */
  async image(name: string): Promise<EngineImage | null> {
    const found = await this.#inspect(name);
    return found === 'unreadable' ? null : found;
  }

  /** Takes Kith's names from a blob's damaged image, and from all images that are built on it. */
  async discard(blob: string): Promise<void> {
    damaged.add(blob);
    const listing = this.#docker.listImages({ filters: { label: [`${STACK_LABEL}=${blob}`] } });
    const images = await within(ASK_MS_MAX, 'a request to list images', listing);
    const names = images.flatMap(({ RepoTags }) => RepoTags ?? []);
    await discardImages(
      this.#docker,
      names.filter((name) => /^kith\/(?:stack|layer|slug):/.test(name)),
    );
  }

  /** @returns why the Engine could not use the image, or null if it can or lacks it */
  async discardIfUnusable(name: string, labels: TestLabels): Promise<string | null> {
    // A test during an import would unpack the image a second time.
    await Promise.allSettled([latest?.unpacking]);
    const found = await this.image(name);
    const why = found === null ? null : await whyUnusable(this.#docker, name, labels);
    if (why === null) return null;
    if (found?.blob != null) await this.discard(found.blob);
    await discardImages(this.#docker, [name]);
    return why;
  }

  async #inspect(name: string): Promise<EngineImage | 'unreadable' | null> {
    try {
      const inspecting = this.#docker.getImage(name).inspect();
      const found = await within(ASK_MS_MAX, 'a request to inspect the stack image', inspecting);
      return { blob: found.Config?.Labels?.[STACK_LABEL] ?? null };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return statusOf(error) === 404 ? null : 'unreadable';
    }
  }

  /** Containers keep an image that they use. */
  async untag(name: string): Promise<void> {
    const removing = this.#docker.getImage(name).remove({ force: true }).catch(nullIfNotFound);
    await within(ASK_MS_MAX, 'a request to remove an image', removing);
  }

  async tag(image: string, name: string): Promise<void> {
    await within(ASK_MS_MAX, 'a request to tag an image', this.#docker.getImage(image).tag(splitName(name)));
  }

  /** Gives this name to the image of a blob. False if the Engine has none. */
  async reuse(name: string, blob: string): Promise<boolean> {
    const [found] = await this.#imagesOf(blob);
    if (found === undefined || (await this.image(found)) === null) return false;
    await this.tag(found, name);
    return true;
  }

  /** For a damaged name of a blob's image. Another name may already lead to a new image, which must stay. */
  async discardUnlessReplaced(blob: string, labels: TestLabels): Promise<void> {
    const [found] = await this.#imagesOf(blob);
    if (found === undefined || (await whyUnusable(this.#docker, found, labels)) !== null)
      await this.discard(blob);
  }

  async #imagesOf(blob: string): Promise<readonly string[]> {
    // The label alone proves nothing, since every image on top of a stack inherits it.
    const reference = [rootName('*', blob), ...STACKS.map(({ image }) => image)];
    const listing = this.#docker.listImages({ filters: { reference } });
    const images = await within(ASK_MS_MAX, 'a request to list images', listing);
    return images.filter(({ Labels }) => Labels?.[STACK_LABEL] === blob).map(({ Id }) => Id);
  }

  /**
   * Creates an image from a `.tar.zst` of a root file system, unless the Engine has it under another name.
   * @throws NoRoom before it writes anything
   */
  async import(
    name: string,
    blob: string,
    path: string,
    signal: AbortSignal,
    { isChore = false, onProgress }: ImportOptions = {},
  ): Promise<void> {
    const importing = inTurn(async () => {
      signal.throwIfAborted();
      const former = (await this.image(name))?.blob ?? blob;
      if (former !== blob) await this.tag(name, rootName(FORMER, former));
      if (await this.reuse(name, blob)) return;
      if ((await this.#inspect(name)) === 'unreadable') {
        await this.discard(blob);
        await discardImages(this.#docker, [name]);
      }
      await withRoom(await this.needOf(blob, path, isChore, signal), () => {
        const unpack = (): Promise<void> => this.#unpack(name, blob, path, signal, onProgress);
        const unpacking = unpack().catch((error: unknown) => {
          if (damaged.has(blob) || !LAYER_IN_THE_WAY.test(reasonOf(error))) throw error;
          damaged.add(blob);
          return unpack();
        });
        latest = { blob, unpacking };
        return unpacking;
      });
      damaged.delete(blob);
    });
    await unlessAborted(importing, signal);
  }

  /** What the import of a blob takes. */
  async needOf(blob: string, path: string, isChore: boolean, signal: AbortSignal): Promise<RoomNeed> {
    const room = await roomToImport(this.#docker, await measureTar(path, signal));
    return { ...room, action: 'unpack the stack', isChore, blob };
  }

  async #unpack(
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
      const open = (): Readable => file.pipe(tar);
      await sendArchive((damaged.has(blob) ? await madeUnique(open) : open)(), async (body) => {
        const progress = await this.#docker.importImage(body, {
          ...splitName(name),
          changes: [`LABEL ${STACK_LABEL}=${blob}`, 'CMD ["bash"]'],
          abortSignal: signal,
        });
        await followAnswer(progress);
      });
    } finally {
      file.destroy();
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
