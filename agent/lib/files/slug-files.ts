import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { SlugFiles } from '../../../src/interfaces/slug-files.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { isOwnStack } from '../../../src/stacks.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';

/** The blobs that make up a release's code. */
export type SlugBlobs = Pick<SlugFiles, 'format'> & {
  readonly id: BlobId;
  readonly layers: readonly BlobId[];
  readonly root?: BlobId;
  /** The Engine keeps an image of the same stack, which serves if no live host has the blob `root`. */
  readonly hasSpareRoot?: true;
};

/** `image` is the result of `stackImageOf`. */
type Ground = { readonly image: BlobId | undefined; readonly runtime: Pick<Runtime, 'takesDefaultStack'> };

/** Puts the slug on `ground`, or else on the image that built it. */
export function slugBlobs(
  slug: {
    readonly id: BlobId;
    readonly layers?: readonly { readonly id: BlobId }[];
    readonly format?: SlugFiles['format'];
    readonly stack?: string;
  },
  ground?: Ground,
): SlugBlobs {
  const { id, layers = [], format = 'slug', stack = '' } = slug;
  const below = layers.map((layer) => layer.id);
  const [built, ...above] = below;
  const plain = { id, layers: below, format };
  if (format === 'image') return plain;
  if (isOwnStack(stack) && built !== undefined)
    return { ...plain, layers: above, root: ground?.image ?? built };
  return ground?.image !== undefined && ground.runtime.takesDefaultStack === true
    ? { ...plain, root: ground.image, hasSpareRoot: true }
    : plain;
}

/** Returns the local files of a slug. Throws `not_found` if a blob is missing. */
export function slugFiles(
  blobs: Pick<Blobs, 'path' | 'has'>,
  { id, layers, format, root, hasSpareRoot }: SlugBlobs,
): SlugFiles {
  const file = (blob: BlobId): { id: BlobId; path: string } => ({ id: blob, path: blobs.path(blob) });
  const hasRoot = root !== undefined && (hasSpareRoot !== true || blobs.has(root));
  return { ...file(id), layers: layers.map(file), format, ...(hasRoot && { root: file(root) }) };
}

/** How long to wait for a holder. A release can arrive before the facts that list its slug, especially at startup. */
const HOLDERS_MS = 5_000;

type SlugSources = {
  readonly blobs: Blobs;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly when: When;
};

/** Fetches each missing blob of a slug from the peers that hold it. */
export async function fetchSlug(
  { blobs, holders, when }: SlugSources,
  slug: SlugBlobs,
  signal: AbortSignal = new AbortController().signal,
  isChore: boolean = false,
): Promise<SlugFiles> {
  for (const id of [...(slug.root === undefined ? [] : [slug.root]), ...slug.layers, slug.id]) {
    await when(() => blobs.has(id) || holders(id).length > 0, { withinMs: HOLDERS_MS, signal });
    if (id === slug.root && slug.hasSpareRoot === true && holders(id).length === 0) continue;
    await blobs.fetch(id, holders(id), signal, 'none', isChore);
  }
  return slugFiles(blobs, slug);
}
