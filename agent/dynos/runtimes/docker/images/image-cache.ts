import { PlatformError } from '../../../../../src/errors.ts';
import { discardImages, whyUnusable } from '../../../../lib/docker/damaged-images.ts';
import { isRefusal, statusOf, within } from '../../../../lib/docker/engine.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';
import { ownedBy } from '../labels.ts';
import type { DockerParts } from '../parts.ts';

/** A disk that spoils a new image at once would spoil the next one too, and each attempt wears it. */
const REBUILD_AGAIN_MS = 3_600_000;
/** A test writes a container to the disk. */
const TEST_AGAIN_MS = 24 * 3_600_000;

/** Whether the Engine must show that it can use an image. With `none`, the tag is enough. */
export type ImageTest = 'none' | 'unless-passed' | 'now';

export type WantedImage = {
  readonly tag: string;
  readonly test: ImageTest;
  /** @param isAfresh the Engine must not reuse what it has, because that may be damaged */
  readonly make: (isAfresh: boolean) => Promise<unknown>;
  /** Discards further images that have the same damage. */
  readonly discardOthers?: () => Promise<void>;
  readonly onDamage: (why: string) => void;
};

/** Finds images by their tags, and makes those that are missing or damaged. */
export class ImageCache {
  readonly #parts: Pick<DockerParts, 'engine' | 'peer'>;
  /** By tag. Several slugs may want the same layer at once. */
  readonly #getting = new Map<string, Promise<string>>();
  /** When each image last passed its test, by id. */
  readonly #passedAt = new Map<string, number>();
  /** Tags that were discarded, and have no new image yet. */
  readonly #discarded = new Set<string>();
  /** When a tag's new image failed its test too. */
  readonly #spoiledAt = new Map<string, number>();

  constructor(parts: Pick<DockerParts, 'engine' | 'peer'>) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#getting.size > 0;
  }

  /** @returns the image's id */
  async get(wanted: WantedImage): Promise<string> {
    const { tag } = wanted;
    const earlier = this.#getting.get(tag);
    if (earlier !== undefined && wanted.test === 'none') return await earlier;
    const getting = Promise.allSettled([earlier]).then(() => this.#get(wanted));
    this.#getting.set(tag, getting);
    try {
      return await getting;
    } finally {
      if (this.#getting.get(tag) === getting) this.#getting.delete(tag);
    }
  }

  /** Null if the Engine lacks the image, and `unreadable` if it answers with another error. */
  async idOf(name: string): Promise<string | null> {
    try {
      const inspecting = this.#parts.engine.getImage(name).inspect();
      return (await within(STALL_MS, 'a request to inspect an image', inspecting)).Id;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return statusOf(error) === 404 ? null : UNREADABLE;
    }
  }

  /** Earlier tests no longer count, as after a restart of the Engine. */
  distrust(): void {
    this.#passedAt.clear();
  }

  async discard(tags: readonly string[]): Promise<void> {
    for (const tag of tags) this.#discarded.add(tag);
    await discardImages(this.#parts.engine, tags);
  }

  async #get(wanted: WantedImage): Promise<string> {
    const { tag } = wanted;
    const found = (await this.idOf(tag)) ?? (await this.#make(wanted));
    if (found !== UNREADABLE && wanted.test === 'none') return found;
    if (wanted.test === 'now') this.#passedAt.delete(found);
    const why = await this.#whyUnusable(tag, found);
    if (why === null) return found === UNREADABLE ? tag : found;
    if (isWithin(this.#spoiledAt.get(tag), REBUILD_AGAIN_MS)) throw spoiled(tag, why);
    wanted.onDamage(why);
    await wanted.discardOthers?.();
    await this.discard([tag]);
    const made = await this.#make(wanted);
    const whyAgain = await this.#whyUnusable(tag, made);
    if (whyAgain === null) return made;
    this.#spoiledAt.set(tag, performance.now());
    throw spoiled(tag, whyAgain);
  }

  async #make({ tag, make }: WantedImage): Promise<string> {
    await make(this.#discarded.has(tag));
    this.#discarded.delete(tag);
    const made = await this.idOf(tag);
    if (made === null) throw new Error('the image is missing after it was loaded');
    return made;
  }

  async #whyUnusable(tag: string, id: string): Promise<string | null> {
    const { engine, peer } = this.#parts;
    for (const [each, at] of this.#passedAt) if (!isWithin(at, TEST_AGAIN_MS)) this.#passedAt.delete(each);
    if (this.#passedAt.has(id)) return null;
    const why = await whyUnusable(engine, tag, ownedBy(peer, 'image'));
    if (why === null && id !== UNREADABLE) this.#passedAt.set(id, performance.now());
    return why;
  }
}

export const UNREADABLE = 'unreadable';

function isWithin(at: number | undefined, ms: number): boolean {
  return at !== undefined && performance.now() - at < ms;
}

function spoiled(tag: string, why: string): PlatformError {
  return new PlatformError(
    'unavailable',
    `Docker cannot use the image "${tag}", although Kith has rebuilt it: ${why}`,
    { hint: "Check the disk with Docker's files. Kith tries again within an hour" },
  );
}
