import type { AppRef } from '../app.ts';

/** The largest file that the editor opens. */
export const EDIT_BYTES_MAX = 1024 ** 2;

/** A tree of files that belongs or belonged to one volume. */
export type FileSourceResource = {
  readonly id: string;
  /**
   * `destroyed` has the last files of a destroyed app, and `trash` any other discarded copy. `replaced` has only the
   * files that one restore, upload or edit replaced. `kept` was set aside at a failover. `unclear` has the files
   * that a live copy saved before a change that may be damage, and `copied` came with a cloned disk.
   */
  readonly kind: 'volume' | 'backup' | 'destroyed' | 'trash' | 'replaced' | 'kept' | 'unclear' | 'copied';
  readonly app: AppRef & { readonly destroyed: boolean };
  readonly volume: string;
  readonly location: string;
  /** When it was saved or set aside. Null for a volume. */
  readonly created_at: string | null;
  /** The files of a database server cannot be changed or restored singly. */
  readonly database_server: boolean;
};

export type FileSourcesResource = {
  /** Newest first. */
  readonly sources: readonly FileSourceResource[];
  /** The names of hosts whose trash is missing from the list. */
  readonly silent_peers: readonly string[];
};

export type FileEntryResource = {
  /** For display. Bytes that are not UTF-8 are replaced. */
  readonly name: string;
  /** The exact name, percent-encoded for the parameter `path`. */
  readonly id: string;
  readonly type: 'folder' | 'file' | 'link' | 'other';
  readonly bytes: number | null;
  readonly modified_at: string | null;
};

export type FolderResource = {
  /** Folders first, then by name. */
  readonly entries: readonly FileEntryResource[];
  /** The number of entries on all pages. */
  readonly total: number;
  /** The parameter `after` for the next page, already percent-encoded. */
  readonly next: string | null;
};

export type SmallFileResource = { readonly base64: string; readonly sha256: string };

export type FileChangeResource = { readonly warnings: readonly string[] };
