import { createHash, randomUUID } from 'node:crypto';
import { access } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import type { ImageInfo, ImageInspectInfo } from 'dockerode';
import { PlatformError } from '../../../../../src/errors.ts';
import type { SlugFile, SlugFiles } from '../../../../../src/interfaces/slug-files.ts';
import {
  endOfImport,
  FORMER,
  HELPER_LABEL,
  rootName,
  splitName,
  STACK_LABEL,
  StackEngine,
} from '../../../../lib/docker/stack-engine.ts';
import { appTar, folderTar } from '../../../../../src/dynos/containers/app-tar.ts';
import {
  engineError,
  nullIfNotFound,
  statusOf,
  unlessGone,
  within,
  type Engine,
} from '../../../../lib/docker/engine.ts';
import { UnpackError } from '../../../../lib/docker/image-archive.ts';
import { matchesId, mustMatchId } from '../../../../lib/files/blob-hash.ts';
import { unlessAborted } from '../../../../lib/waiting/unless-aborted.ts';
import { LABEL, ownedBy } from '../labels.ts';
import { readZstd } from '../../../../lib/archives/zstd-files.ts';
import { addLayers, type Addition } from './add-layers.ts';
import { ImageFiles } from './image-files.ts';
import { mountFolders } from './mount-folders.ts';
import { loadImage } from './load-image.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';
import type { DockerParts } from '../parts.ts';

type Kind = 'slug' | 'layer' | 'image';

type Labels = Readonly<Record<string, string>>;
type Prepared<Image> = { readonly slug: SlugFiles; readonly image: Image };

type Options = Pick<DockerParts, 'engine' | 'peer' | 'stackImage' | 'slugImage' | 'closing'>;

/**
 * Builds images from slugs: the stack, then shared layers, then the slug. Each image is built once per Engine. Every
 * peer that needs it adds its own tag, so no peer can remove an image that another uses.
 *
 * Only a tag tells what an image is. Labels pass to every image that is built on top, and pulled images bring their own.
 */
export class SlugImages {
  readonly #engine: Engine;
  readonly #peer: string;
  readonly #stackImage: string;
  readonly #slugImage: string;
  /** This and the next two are keyed by `keyOf`, since a slug can run on two roots side by side. */
  readonly #making = new Map<string, Prepared<Promise<string>>>();
  readonly #latest = new Map<string, Prepared<string>>();
  /** Slugs that this agent has unpacked, so no power cut came after. */
  readonly #fresh = new Set<string>();
  /** Images in progress, by tag. Several slugs may want the same layer at once. */
  readonly #adding = new Map<string, Promise<string>>();
  /** Hashes of an image and mount paths that need no further layer, each with the slug's key. */
  readonly #mountable = new Map<string, string>();
  /** Gives up on images in progress, which can take many minutes. The next agent makes them again. */
  readonly #closing: AbortSignal;

  constructor({ engine, peer, stackImage, slugImage = stackImage, closing }: Options) {
    this.#engine = engine;
    this.#peer = peer;
    this.#stackImage = stackImage;
    this.#slugImage = slugImage;
    this.#closing = closing;
  }

  /** Whether the Engine may contain temporary containers for an image being built. */
  get isBusy(): boolean {
    return this.#making.size > 0 || this.#adding.size > 0;
  }

  /** Returns the id of a slug's image, building it if necessary. */
  async prepare(slug: SlugFiles, isDoubted: boolean = false): Promise<string> {
    const key = keyOf(slug);
    const running = this.#making.get(key)?.image ?? this.#make(slug, isDoubted);
    this.#making.set(key, { slug, image: running });
    try {
      const image = await unlessAborted(running, this.#closing);
      this.#latest.set(key, { slug, image });
      return image;
    } catch (cause) {
      throw slugError(slug, cause);
    } finally {
      this.#making.delete(key);
    }
  }

  /**
   * The image from the last `prepare`, even if the stack has changed since. A dyno's time to start is already running,
   * and another image can take minutes.
   */
  async prepared(slug: SlugFiles): Promise<string> {
    const latest = this.#latest.get(keyOf(slug))?.image;
    // If the Engine fails, `prepare` reports why.
    const found = latest === undefined ? null : await this.#idOf(latest).catch(() => null);
    return found ?? (await this.prepare(slug));
  }

  /** Returns an image in which a volume can be mounted at each path, regardless of what the slug has there. */
  async withFolders(image: string, slug: SlugFiles, paths: readonly string[]): Promise<string> {
    if (paths.length === 0) return image;
    const made = hashOf([image, ...paths.toSorted()]);
    if (this.#mountable.has(made)) return image;
    const tag = this.#tag('slug', made);
    return await this.#once(tag, async () => {
      await using files = new ImageFiles({ engine: this.#engine, peer: this.#peer }, image);
      const folders = await mountFolders(files, paths);
      const labels = labelsOf(slug, slug, made);
      if (folders.length > 0)
        return await this.#add({ base: image, tars: [() => folderTar(folders)], labels, tag });
      this.#mountable.set(made, keyOf(slug));
      return image;
    }).catch((cause: unknown) => {
      throw slugError(slug, cause);
    });
  }

  /**
   * Removes this peer's tags from images that are not needed. Removing the last tag deletes an image.
   * @param keep the slugs and the roots in use
   */
  async collect(keep: ReadonlySet<string>): Promise<void> {
    const kinds: readonly Kind[] = ['slug', 'image', 'layer'];
    const prefixes = [...kinds.map((kind) => `kith/${kind}:${this.#peer}.`), `kith/layer:${FORMER}.`];
    const images = await this.#engine.listImages({
      filters: { reference: prefixes.map((prefix) => `${prefix}*`) },
    });
    const isKept = (id: string | undefined): boolean =>
      id !== undefined &&
      (keep.has(id) || this.#making.values().some(({ slug }) => slug.id === id || slug.root?.id === id));
    for (const keys of [this.#fresh, this.#latest])
      for (const key of keys.keys()) if (!key.split(' ').every(isKept)) keys.delete(key);
    for (const [made, key] of this.#mountable) if (!this.#latest.has(key)) this.#mountable.delete(made);
    const isUsed = (image: ImageInfo): boolean => {
      const { [LABEL.slug]: slug, [LABEL.root]: root = '' } = image.Labels ?? {};
      return isKept(slug) && (root === '' ? !this.#isReplaced(image) : isKept(root));
    };
    const isBelowUsed = ({ Labels }: ImageInfo, id: string): boolean =>
      images.some(
        (above) =>
          above.Labels?.[STACK_LABEL] === Labels?.[STACK_LABEL] &&
          above.Labels?.[LABEL.layers]?.split(',').includes(id) === true &&
          isUsed(above),
      );
    const isNeeded = (image: ImageInfo, tag: string): boolean => {
      const [, kind, owner = '', name] = /^kith\/(\w+):(\w+)\.(\w+)$/.exec(tag) ?? [];
      if (kind !== 'layer') return kind === 'image' ? isKept(name) : isUsed(image);
      const id = image.Labels?.[LABEL.slug] ?? image.Labels?.[STACK_LABEL] ?? '';
      return this.isBusy || (tag === rootName(owner, id) && isKept(id)) || isBelowUsed(image, id);
    };
    for (const image of images)
      for (const tag of image.RepoTags ?? [])
        if (prefixes.some((prefix) => tag.startsWith(prefix)) && !isNeeded(image, tag))
          await this.#untag(tag);
  }

  /** An image that names no root, as those of older agents, would otherwise keep its stack for as long as its slug. */
  #isReplaced({ Id, Labels }: ImageInfo): boolean {
    const latest = [...this.#latest.values()].filter(({ slug }) => slug.id === Labels[LABEL.slug]);
    return (
      !this.isBusy &&
      latest.length > 0 &&
      latest.every(({ slug, image }) => slug.root !== undefined && image !== Id)
    );
  }

  async #make(slug: SlugFiles, isDoubted: boolean): Promise<string> {
    if (slug.format === 'image') return await this.#load(slug);
    let base = await this.#baseOf(slug);
    for (const layer of slug.layers) base = await this.#onTop(base, slug, layer);
    const image = await this.#onTop(base, slug, slug);
    return isDoubted && !this.#fresh.has(keyOf(slug)) ? await this.#remake(base, slug, image) : image;
  }

  /** Unpacks the slug and its layers again, because the Engine never checks the files of an image that it has. */
  async #remake(base: string, slug: SlugFiles, old: string): Promise<string> {
    this.#fresh.add(keyOf(slug));
    const files = [...slug.layers, slug];
    for (const file of files) if (!(await matchesId(file))) return old;
    const made = hashOf([base, slug.id]);
    const labels = labelsOf(slug, slug, made);
    // Containers may still use the old image. Collection finds it by this tag.
    await this.#engine.getImage(old).tag(splitName(this.#tag('slug', hashOf([old]))));
    // The Engine would reuse the damaged layers, unless a new one lies below them.
    const name = `/.kith-${randomUUID()}`;
    const tars = [(): Readable => folderTar([{ name }]), ...files.map(tarOf)];
    // A load that fails removes its tag.
    const draft = this.#tag('slug', hashOf([old, 'draft']));
    const image = await this.#add({ base, tars, labels, tag: draft });
    await this.#engine.getImage(image).tag(splitName(this.#tag('slug', made)));
    await this.#untag(draft);
    return image;
  }

  /** A slug's base image: the root file system shipped with the slug, or else this host's stack image. */
  async #baseOf({ root }: SlugFiles): Promise<string> {
    if (root !== undefined) return await this.#import(root);
    return await this.stackId(this.#slugImage);
  }

  /** @throws PlatformError if the Engine has no stack, or only the helper image */
  async stackId(preferred: string = this.#stackImage): Promise<string> {
    const base = (await this.#inspect(preferred)) ?? (await this.#inspect(this.#stackImage));
    if (base?.Config.Labels?.[HELPER_LABEL] !== undefined)
      throw new PlatformError('unavailable', 'this host has no stack yet', { hint: 'See `kith stack`' });
    if (base !== null) return base.Id;
    throw new PlatformError(
      'not_found',
      `the stack image "${this.#stackImage}" is missing from the Docker Engine`,
      {
        hint: 'kith stack:import FILE',
      },
    );
  }

  /** Imports a root file system as an image, once for all slugs that use it. */
  async #import(root: SlugFile): Promise<string> {
    await endOfImport(root.id);
    const tag = rootName(this.#peer, root.id);
    const found = await this.#idOf(tag);
    if (found !== null) return found;
    const stacks = new StackEngine(this.#engine);
    if (!(await stacks.reuse(tag, root.id))) {
      await mustMatchId(root);
      await stacks.import(tag, root.id, root.path, AbortSignal.any([this.#closing]));
    }
    return await this.#loaded(tag);
  }

  /** @param file the slug, or one of its layers */
  async #onTop(base: string, slug: SlugFiles, file: SlugFile): Promise<string> {
    const kind = file === slug ? 'slug' : 'layer';
    const made = hashOf([base, file.id]);
    const tag = this.#tag(kind, made);
    return await this.#once(tag, async () => {
      const [twin] = await this.#engine.listImages({ filters: { reference: [`kith/${kind}:*.${made}`] } });
      if (twin !== undefined) {
        await this.#engine.getImage(twin.Id).tag(splitName(tag));
        return twin.Id;
      }
      await mustMatchId(file);
      if (file === slug) this.#fresh.add(keyOf(slug));
      const labels = labelsOf(slug, file, made);
      return await this.#add({ base, tars: [tarOf(file)], labels, tag });
    });
  }

  /** Returns the image with this tag, or else the result of `make`. */
  #once(tag: string, make: () => Promise<string>): Promise<string> {
    const running =
      this.#adding.get(tag) ??
      this.#idOf(tag)
        .then((found) => found ?? make())
        .finally(() => this.#adding.delete(tag));
    this.#adding.set(tag, running);
    return running;
  }

  async #add(addition: Addition): Promise<string> {
    const labels = { ...ownedBy(this.#peer, 'image'), ...addition.labels };
    const add = (): Promise<void> =>
      addLayers(this.#engine, { ...addition, labels }, AbortSignal.any([this.#closing]));
    await add().catch(async (error: unknown) => {
      if (!(error instanceof UnpackError)) throw error;
      await using base = new ImageFiles({ engine: this.#engine, peer: this.#peer }, addition.base);
      await base.unpack();
      await add();
    });
    return await this.#loaded(addition.tag);
  }

  async #load(slug: SlugFiles): Promise<string> {
    const tag = this.#tag('image', slug.id);
    const found = await this.#idOf(tag);
    if (found !== null) return found;
    await Promise.all([slug, ...slug.layers].map(({ path }) => access(path)));

    await loadImage({ engine: this.#engine, slug, tag, signal: AbortSignal.any([this.#closing]) });
    return await this.#loaded(tag);
  }

  async #loaded(tag: string): Promise<string> {
    const loaded = await this.#idOf(tag);
    if (loaded === null) throw new Error('the image is missing after it was loaded');
    return loaded;
  }

  #tag(kind: Kind, name: string): string {
    return `kith/${kind}:${this.#peer}.${name}`;
  }

  async #idOf(name: string): Promise<string | null> {
    return (await this.#inspect(name))?.Id ?? null;
  }

  async #inspect(name: string): Promise<ImageInspectInfo | null> {
    const inspecting = this.#engine.getImage(name).inspect().catch(nullIfNotFound);
    return await within(STALL_MS, 'a request to inspect an image', inspecting);
  }

  /** An image that a container still uses stays until the next collection. */
  async #untag(tag: string): Promise<void> {
    try {
      await unlessGone(this.#engine.getImage(tag).remove());
    } catch (error) {
      if (statusOf(error) !== 409) throw error;
    }
  }
}

function tarOf({ path }: SlugFile): () => Readable {
  const now = new Date();
  return () => appTar(readZstd(path), now);
}

function keyOf({ id, root }: SlugFiles): string {
  return root === undefined ? id : `${id} ${root.id}`;
}

function labelsOf(slug: SlugFiles, file: SlugFile, made: string): Labels {
  return {
    [LABEL.slug]: file.id,
    [LABEL.made]: made,
    [LABEL.root]: slug.root?.id ?? '',
    [LABEL.layers]: file === slug ? layersOf(slug).join(',') : '',
  };
}

/** Blob ids of a slug's root file system and layers, lowest first. */
function layersOf({ root, layers }: SlugFiles): readonly string[] {
  return [...(root === undefined ? [] : [root]), ...layers].map(({ id }) => id);
}

function hashOf(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\n')).digest('hex');
}

function slugError(slug: SlugFiles, cause: unknown): PlatformError {
  if ((cause as { code?: unknown }).code === 'ENOENT' && !isSocketError(cause)) {
    const { path } = cause as { path?: string };
    return new PlatformError(
      'not_found',
      `Cannot unpack slug "${slug.id}": "${path}" is missing on this host`,
      {
        hint: 'Deploy the app again',
        cause,
      },
    );
  }
  return engineError(`Cannot create an image from slug "${slug.id}"`, cause);
}

function isSocketError(error: unknown): boolean {
  return (error as { syscall?: string }).syscall === 'connect';
}
