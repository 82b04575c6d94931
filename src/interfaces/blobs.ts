import type { Readable } from 'node:stream';
import type { BlobId, PeerId } from '../ids.ts';

/** Where a transfer gives way to apps: see `src/lib/limits/pace.ts`. The default is `none`, as a dyno may wait for it. */
export type Pacing = 'none' | 'disk' | 'all';

/** Stores content-addressed files and exchanges them with other peers. */
export interface Blobs {
  has(id: BlobId): boolean;
  list(): readonly BlobId[];
  /** Stores a stream durably under its SHA-256. Rejects with `disk_full` if free space would drop below the minimum. */
  write(source: Readable, pacing?: Pacing): Promise<{ readonly id: BlobId; readonly bytes: number }>;
  /** The path of a local blob. Throws `not_found` if it is missing. The file must not be modified. */
  path(id: BlobId): string;
  /**
   * Fetches and verifies a blob unless it is already local. Several peers send at once. Fails when none of them makes
   * progress, so callers need no time limit.
   * @param isChore rejects with `NoRoom` instead of using the disk's reserve
   */
  fetch(
    id: BlobId,
    from: readonly PeerId[],
    signal?: AbortSignal,
    pacing?: Pacing,
    isChore?: boolean,
  ): Promise<void>;
  /** Reads a blob, and returns whether it is here and whole. The next `fetch` tries to replace a damaged one. */
  verify(id: BlobId): Promise<boolean>;
  /**
   * Copies a blob to up to `copies` of these peers. Spare copies go to one place: see `src/hosts/blobs/copy-targets.ts`.
   * With `all`, each peer needs the blob, wherever it is.
   * Resolves with the peers that stored it durably.
   */
  replicate(
    id: BlobId,
    to: readonly PeerId[],
    copies: number | 'all',
    signal?: AbortSignal,
  ): Promise<readonly PeerId[]>;
  remove(id: BlobId): Promise<void>;
  onChange(handler: () => void): void;
}

/** A way to get some blobs without downloading all of their bytes. */
export interface BlobShortcut {
  knows(id: BlobId): boolean;
  /** Waits briefly, because the offer of a blob may overtake the op that names it. */
  untilKnown(id: BlobId, signal: AbortSignal): Promise<void>;
  /** Writes the blob to the store, if it can. */
  fetch(id: BlobId, from: readonly PeerId[], signal: AbortSignal): Promise<void>;
}
