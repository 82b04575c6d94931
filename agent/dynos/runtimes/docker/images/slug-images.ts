import { createHash } from 'node:crypto';
import { access } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import type { ImageInfo, ImageInspectInfo } from 'dockerode';
import { PlatformError } from '../../../../../src/errors.ts';
import type { SlugDoubt } from '../../../../../src/interfaces/runtime.ts';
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
import { appTar, folderTar, type Folder } from '../../../../../src/dynos/containers/app-tar.ts';
import {
  engineError,
  isRefusal,
  nullIfNotFound,
  statusOf,
  unlessGone,
  within,
  type Engine,
} from '../../../../lib/docker/engine.ts';
import { removeDiscarded } from '../../../../lib/docker/damaged-images.ts';
import { UnpackError } from '../../../../lib/docker/image-archive.ts';
import { measureTar } from '../../../../lib/archives/measure-tar.ts';
import { roomToLoad } from '../../../../lib/docker/image-room.ts';
import { mustFit, withRoom } from '../../../../lib/files/keep-room.ts';
import { mustMatchId } from '../../../../lib/files/blob-hash.ts';
import { unlessAborted } from '../../../../lib/waiting/unless-aborted.ts';
import { unlessLate } from '../../../../lib/waiting/unless-late.ts';
import { LABEL, ownedBy } from '../labels.ts';
import { readZstd } from '../../../../lib/archives/zstd-files.ts';
import { addLayers, type Addition } from './add-layers.ts';
import { ImageCache, UNREADABLE, type ImageTest } from './image-cache.ts';
import { ImageComparer } from './image-comparer.ts';
import { ImageFiles } from './image-files.ts';
import { mountFolders } from './mount-folders.ts';
import { removeNameless } from './nameless-images.ts';
import { RecentUnpacks } from './recent-unpacks.ts';
import { loadImage } from './load-image.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';
import type { DockerParts } from '../parts.ts';

type Kind = 'slug' | 'layer' | 'image';

type Labels = Readonly<Record<string, string>>;
type Prepared<Image> = { readonly slug: SlugFiles; readonly image: Image };

/** A slug's image, the stack below it, and the tags of what lies above that stack. */
type Assembled = { readonly base?: string; readonly image: string; readonly tags: readonly string[] };

type Options = Pick<DockerParts, 'engine' | 'dir' | 'peer' | 'stackImage' | 'slugImage' | 'closing' | 'log'>;

/** How long a crashing dyno waits for the comparison of its image. A longer one serves a later start. */
const COMPARE_WAIT_MS = 10_000;
/** After a reboot, most images are whole, and their apps are down. */
const PRECAUTION_WAIT_MS = 3_000;
const DAMAGED = 'an image in Docker is lost or damaged; rebuilding it';

/**
 * Builds images from slugs: the stack, then shared layers, then the slug. Each image is built once per Engine. Every
 * peer that needs it adds its own tag, so no peer can remove an image that another uses.
 *
 * Only a tag tells what an image is. Labels pass to every image that is built on top, and pulled images bring their own.
 *
 * An ordinary start trusts the tags. Images are tested when nobody waits for them, and after a failure (image-cache.ts).
 * Those of a dyno that keeps crashing, or that were unpacked just before a power cut (recent-unpacks.ts), are also
 * compared with their blobs (image-comparer.ts). A damaged one is made again.
 */
export class SlugImages {
  readonly #engine: Engine;
  readonly #peer: string;
  readonly #stackImage: string;
  readonly #slugImage: string;
  /** This and the next three are keyed by `keyOf`, since a slug can run on two roots side by side. */
  readonly #making = new Map<string, Prepared<Promise<string>>>();
  readonly #latest = new Map<string, Prepared<string>>();
  /** Slugs whose latest start has failed. */
  readonly #suspects = new Set<string>();
  /** What to tell the next dyno of a slug about its image. */
  readonly #notes = new Map<string, string>();
  readonly #recent: RecentUnpacks;
  readonly #cache: ImageCache;
  readonly #comparer: ImageComparer;
  readonly #log: Options['log'];
  #readers = 0;
  /** Hashes of an image and mount paths that need no further layer, each with the slug's key. */
  readonly #mountable = new Map<string, string>();
  /** Gives up on images in progress, which can take many minutes. The next agent makes them again. */
  readonly #closing: AbortSignal;

  constructor(options: Options) {
    const { engine, peer, stackImage, slugImage = stackImage, closing, log } = options;
    this.#recent = new RecentUnpacks(options.dir, log);
    this.#cache = new ImageCache(options);
    this.#comparer = new ImageComparer(options);
    this.#log = log;
    this.#engine = engine;
    this.#peer = peer;
    this.#stackImage = stackImage;
    this.#slugImage = slugImage;
    this.#closing = closing;
  }

  /** Whether the Engine may contain temporary containers for an image being built. */
  get isBusy(): boolean {
    return this.#making.size > 0 || this.#cache.isBusy || this.#comparer.isBusy || this.#readers > 0;
  }

  /** Returns the id of a slug's image, building it if necessary. */
  async prepare(slug: SlugFiles, doubt?: SlugDoubt): Promise<string> {
    const key = keyOf(slug);
    const running = this.#making.get(key)?.image ?? this.#make(slug, doubt);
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
    const found = latest === undefined ? null : await this.#cache.idOf(latest).catch(() => null);
    return found === null || found === UNREADABLE ? await this.prepare(slug) : found;
  }

  /** Call when a dyno has started, or the Engine has failed to start it. */
  onStart(slug: SlugFiles, isStarted: boolean): void {
    if (isStarted) this.#suspects.delete(keyOf(slug));
    else this.#suspects.add(keyOf(slug));
  }

  /** A line for the app's log, once, if the slug's image was made again. */
  takeNote(slug: SlugFiles): readonly string[] {
    const note = this.#notes.get(keyOf(slug));
    this.#notes.delete(keyOf(slug));
    return note === undefined ? [] : [note];
  }

  /** Earlier tests and comparisons no longer count. */
  distrust(): void {
    this.#cache.distrust();
    this.#comparer.distrust();
    this.#recent.distrust();
  }

  /** Discards the stacks that the Engine cannot use. The stack's keeper then imports them again. */
  async #testStacks(): Promise<void> {
    const [stacks, labels] = [new StackEngine(this.#engine), ownedBy(this.#peer, 'image')];
    for (const name of new Set([this.#stackImage, this.#slugImage])) {
      const why = await this.#busyWith(() => stacks.discardIfUnusable(name, labels));
      if (why !== null) this.#log.warn({ image: name, why }, DAMAGED);
    }
  }

  /** Returns an image in which a volume can be mounted at each path, regardless of what the slug has there. */
  async withFolders(image: string, slug: SlugFiles, paths: readonly string[]): Promise<string> {
    if (paths.length === 0) return image;
    const made = hashOf([image, ...paths.toSorted()]);
    if (this.#mountable.has(made)) return image;
    const tag = this.#tag('slug', made);
    const foldersIn = async (): Promise<readonly Folder[]> => {
      await using files = new ImageFiles({ engine: this.#engine, peer: this.#peer }, image);
      return await mountFolders(files, paths);
    };
    try {
      const lacking = (await this.#cache.idOf(tag)) === null ? await this.#busyWith(foldersIn) : null;
      if (lacking?.length === 0) {
        this.#mountable.set(made, keyOf(slug));
        return image;
      }
      return await this.#get(slug, tag, this.#testFor(slug), async () => {
        const folders = lacking ?? (await foldersIn());
        const labels = labelsOf(slug, slug, made);
        await this.#add({ base: image, tars: [() => folderTar(folders)], labels, tag });
      });
    } catch (cause) {
      this.onStart(slug, false);
      throw slugError(slug, cause);
    }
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
    await this.#recent.collect((key) => key.split(' ').every(isKept));
    for (const keys of [this.#suspects, this.#notes, this.#latest])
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
    // A slug that names no root may be on any stack. Otherwise, work on one stack must not keep all the older ones.
    const mayBeBuiltOn = ({ Labels }: ImageInfo): boolean =>
      this.#making.values().some(({ slug }) => slug.format === 'slug' && slug.root === undefined) ||
      (this.isBusy && isKept(Labels?.[STACK_LABEL]));
    const isNeeded = (image: ImageInfo, tag: string): boolean => {
      const [, kind, owner = '', name] = /^kith\/(\w+):(\w+)\.(\w+)$/.exec(tag) ?? [];
      if (kind !== 'layer') return kind === 'image' ? isKept(name) : isUsed(image);
      const id = image.Labels?.[LABEL.slug] ?? image.Labels?.[STACK_LABEL] ?? '';
      return mayBeBuiltOn(image) || (tag === rootName(owner, id) && isKept(id)) || isBelowUsed(image, id);
    };
    const failures: PlatformError[] = [];
    for (const image of images)
      for (const tag of image.RepoTags ?? [])
        if (prefixes.some((prefix) => tag.startsWith(prefix)) && !isNeeded(image, tag))
          await this.#untag(tag).catch((cause: unknown) => {
            if (!isRefusal(cause)) throw cause;
            failures.push(engineError(`Cannot remove the image "${tag}"`, cause));
          });
    await removeDiscarded(this.#engine);
    if (!this.isBusy) await removeNameless(this.#engine, this.#peer);
    if (failures[0] !== undefined) throw failures[0];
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

  async #make(slug: SlugFiles, doubt?: SlugDoubt): Promise<string> {
    const before = this.#latest.get(keyOf(slug))?.image;
    const wasLost = before !== undefined && (await this.#cache.idOf(before)) === null;
    const made = await this.#assemble(slug, this.#testFor(slug, doubt)).catch((error: unknown) => {
      // The Engine cannot build on a damaged image.
      if (slug.format === 'image' || !(isRefusal(error) || error instanceof UnpackError)) throw error;
      return this.#assemble(slug, 'now');
    });
    if (wasLost && !this.#notes.has(keyOf(slug))) this.#onDamage(slug, before, 'the image was gone');
    const isPrecaution = this.#recent.takeDoubt(keyOf(slug)) && doubt !== 'crashing';
    if (doubt !== 'crashing' && !isPrecaution) return made.image;
    const mending = this.#mendAltered(slug, made, isPrecaution).catch((err: unknown) => {
      if (!this.#closing.aborted)
        this.#log.warn({ slug: slug.id, err }, 'cannot check the files of an image');
      return null;
    });
    const mended = await unlessLate(mending, isPrecaution ? PRECAUTION_WAIT_MS : COMPARE_WAIT_MS);
    return mended === 'late' || mended === null ? made.image : mended;
  }

  #testFor(slug: SlugFiles, doubt?: SlugDoubt): ImageTest {
    if (this.#suspects.has(keyOf(slug))) return 'now';
    return doubt === 'idle' || doubt === 'crashing' ? 'unless-passed' : 'none';
  }

  async #assemble(slug: SlugFiles, test: ImageTest): Promise<Assembled> {
    if (slug.format === 'image') return await this.#load(slug, test);
    const base = await this.#baseOf(slug, test);
    const tags: string[] = [];
    let image = base;
    for (const file of [...slug.layers, slug]) {
      tags.push(this.#tag(file === slug ? 'slug' : 'layer', hashOf([image, file.id])));
      image = await this.#onTop(image, slug, file, test);
    }
    return { base, image, tags };
  }

  /** @returns the new image, or null if the files are as they should be */
  async #mendAltered(
    slug: SlugFiles,
    { base, image, tags }: Assembled,
    isPrecaution: boolean,
  ): Promise<string | null> {
    const { root, layers } = slug;
    const asStored = (file: SlugFile) => (): Readable => readZstd(file.path);
    const own = await this.#comparer.whyAltered(
      slug.format === 'image'
        ? { image, blobs: layers, tarOf: asStored, isPrecaution }
        : { image, blobs: [...layers, slug], tarOf, folder: '/app', isPrecaution },
    );
    if (own !== null) {
      this.#onDamage(slug, image, own);
      await this.#cache.discard(tags);
    } else {
      // A new slug most likely crashes through its own code, so skip reading the whole stack.
      const isNew = this.#recent.isRecent(keyOf(slug));
      if (root === undefined || base === undefined || isNew || isPrecaution) return null;
      const why = await this.#comparer.whyAltered({ image: base, blobs: [root], tarOf: asStored });
      if (why === null) return null;
      // Other apps may do well on this stack, and must not lose it unless a new one fits.
      const stacks = new StackEngine(this.#engine);
      await mustFit(await stacks.needOf(root.id, root.path, false, AbortSignal.any([this.#closing])));
      this.#onDamage(slug, base, why);
      await stacks.discard(root.id);
    }
    return (await this.#assemble(slug, 'none')).image;
  }

  /** A slug's base image: the root file system shipped with the slug, or else this host's stack image. */
  async #baseOf(slug: SlugFiles, test: ImageTest): Promise<string> {
    if (slug.root !== undefined) return await this.#import(slug, slug.root, test);
    if (test === 'now') await this.#testStacks();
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
  async #import(slug: SlugFiles, root: SlugFile, test: ImageTest): Promise<string> {
    await endOfImport(root.id);
    const tag = rootName(this.#peer, root.id);
    const stacks = new StackEngine(this.#engine);
    const make = async (): Promise<void> => {
      if (await stacks.reuse(tag, root.id)) return;
      const [signal, isChore] = [AbortSignal.any([this.#closing]), slug.isChore === true];
      // Work that waits for room should not hash the stack at each attempt.
      if (isChore) await mustFit(await stacks.needOf(root.id, root.path, isChore, signal));
      await mustMatchId(root);
      await stacks.import(tag, root.id, root.path, signal, { isChore });
    };
    const discard = (): Promise<void> => stacks.discardUnlessReplaced(root.id, ownedBy(this.#peer, 'image'));
    return await this.#get(slug, tag, test, make, discard);
  }

  /** @param file the slug, or one of its layers */
  async #onTop(base: string, slug: SlugFiles, file: SlugFile, test: ImageTest): Promise<string> {
    const kind = file === slug ? 'slug' : 'layer';
    const made = hashOf([base, file.id]);
    const tag = this.#tag(kind, made);
    return await this.#get(slug, tag, test, async (isAfresh) => {
      const [twin] = await this.#engine.listImages({ filters: { reference: [`kith/${kind}:*.${made}`] } });
      if (twin !== undefined && !isAfresh) return await this.#engine.getImage(twin.Id).tag(splitName(tag));
      const add = async (): Promise<void> => {
        await mustMatchId(file);
        const addition = { base, tars: [tarOf(file)], labels: labelsOf(slug, file, made), tag };
        await this.#recent.during(keyOf(slug), () => this.#add(addition));
      };
      // Measuring the slug would delay a dyno's start.
      if (slug.isChore !== true) return await add();
      const room = await roomToLoad(this.#engine, [await measureTar(file.path)]);
      return await withRoom({ ...room, action: "unpack an app's slug", isChore: true }, add);
    });
  }

  #get(
    slug: SlugFiles,
    tag: string,
    test: ImageTest,
    make: (isAfresh: boolean) => Promise<unknown>,
    discardOthers?: () => Promise<void>,
  ): Promise<string> {
    const onDamage = (why: string): void => this.#onDamage(slug, tag, why);
    return this.#cache.get({ tag, test, make, onDamage, ...(discardOthers && { discardOthers }) });
  }

  /** Keeps housekeeping from the temporary containers of `work`. */
  async #busyWith<T>(work: () => Promise<T>): Promise<T> {
    this.#readers += 1;
    return await work().finally(() => (this.#readers -= 1));
  }

  #onDamage(slug: SlugFiles, image: string, why: string): void {
    this.#log.warn({ slug: slug.id, image, why }, DAMAGED);
    this.#notes.set(
      keyOf(slug),
      `Docker's copy of this release was lost or damaged, and Kith has rebuilt it: ${why}`,
    );
  }

  async #add(addition: Addition): Promise<void> {
    const labels = { ...ownedBy(this.#peer, 'image'), ...addition.labels };
    const add = (): Promise<void> =>
      addLayers(this.#engine, { ...addition, labels }, AbortSignal.any([this.#closing]));
    await add().catch(async (error: unknown) => {
      if (!(error instanceof UnpackError)) throw error;
      await using base = new ImageFiles({ engine: this.#engine, peer: this.#peer }, addition.base);
      await base.unpack();
      await add();
    });
  }

  async #load(slug: SlugFiles, test: ImageTest): Promise<Assembled> {
    const tag = this.#tag('image', slug.id);
    const image = await this.#get(slug, tag, test, async (isAfresh) => {
      await Promise.all([slug, ...slug.layers].map(({ path }) => access(path)));
      const signal = AbortSignal.any([this.#closing]);
      const load = { engine: this.#engine, slug, tag, isAfresh, signal };
      await this.#recent.during(keyOf(slug), async () => void (await loadImage(load)));
    });
    return { image, tags: [tag] };
  }

  #tag(kind: Kind, name: string): string {
    return `kith/${kind}:${this.#peer}.${name}`;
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
