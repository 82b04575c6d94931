import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { SlugFiles } from '../../../src/interfaces/slug-files.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { isOwnStack } from '../../../src/stacks.ts';

/** The blobs that make up a release's code. */
export type SlugBlobs = Pick<SlugFiles, 'format'> & {
  readonly id: BlobId;
  readonly layers: readonly BlobId[];
  readonly root?: BlobId;
};

/** If the slug includes its stack, the lowest layer becomes `root`. */
export function slugBlobs(slug: {
  readonly id: BlobId;
  readonly layers?: readonly { readonly id: BlobId }[];
  readonly format?: SlugFiles['format'];
  readonly stack?: string;
}): SlugBlobs {
  const { id, layers = [], format = 'slug', stack } = slug;
  const below = layers.map((layer) => layer.id);
  const [root, ...others] = below;
  return stack === undefined || !isOwnStack(stack) || root === undefined
    ? { id, layers: below, format }
    : { id, layers: others, format, root };
}

/** Returns the local files of a slug. Throws `not_found` if a blob is missing. */
export function slugFiles(blobs: Pick<Blobs, 'path'>, { id, layers, format, root }: SlugBlobs): SlugFiles {
  const file = (blob: BlobId): { id: BlobId; path: string } => ({ id: blob, path: blobs.path(blob) });
  return {
    ...file(id),
    layers: layers.map(file),
    format,
    ...(root === undefined ? {} : { root: file(root) }),
  };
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
): Promise<SlugFiles> {
  for (const id of [...(slug.root === undefined ? [] : [slug.root]), ...slug.layers, slug.id]) {
    await when(() => blobs.has(id) || holders(id).length > 0, { withinMs: HOLDERS_MS, signal });
    await blobs.fetch(id, holders(id), signal);
  }
  return slugFiles(blobs, slug);
}
