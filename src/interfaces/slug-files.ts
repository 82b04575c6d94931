import type { BlobId } from '../ids.ts';

export type SlugFile = { readonly id: BlobId; readonly path: string };

/** The local blob files that make up a release's code. They must not be modified. */
export type SlugFiles = SlugFile & {
  /**
   * Layers shared between releases, lowest first. For `slug`, each is a `.tar.zst` of `/app`, unpacked in order before
   * the slug itself. For `image`, they are the layers of a container image.
   */
  readonly layers: readonly SlugFile[];
  /** The root file system as a `.tar.zst`. If absent, the slug runs on the runtime's stack image or on the host. */
  readonly root?: SlugFile;
  /** `slug`: a `.tar.zst` of `/app` on top of the stack. `image`: a container image's configuration, and its layers. */
  readonly format: 'slug' | 'image';
  /** No dyno waits for the slug yet, so unpacking it must leave the disk's reserve. */
  readonly isChore?: boolean;
};
