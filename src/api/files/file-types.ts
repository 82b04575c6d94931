import type { AppRef } from '../app.ts';

/** The largest file that the editor opens. */
export const EDIT_BYTES_MAX = 1024 ** 2;

export const SEARCH_SECONDS = { usual: 30, long: 600, max: 3_600 } as const;

/** A tree of files that belongs or belonged to one volume, or a backup of a host folder. */
export type FileSourceResource = {
  readonly id: string;
  /**
   * `destroyed` has the last files of a destroyed app, and `trash` any other discarded copy. `replaced` has only the
   * files that one restore, upload or edit replaced. `kept` was set aside at a failover. `unclear` has the files
   * that a live copy saved before a change that may be damage, and `copied` came with a cloned disk.
   * `dyno` has what an ended dyno had outside its volumes, and `volume` is then the dyno's name.
   */
  readonly kind:
    | 'volume'
    | 'backup'
    | 'destroyed'
    | 'trash'
    | 'replaced'
    | 'kept'
    | 'unclear'
    | 'copied'
    | 'dyno';
  readonly app: AppRef & { readonly destroyed: boolean };
  readonly volume: string;
  /** Set for a host folder, whose name is also in `volume`. `app` then mounts it, or has an empty id and name. */
  readonly host_folder?: string;
  /** The mounts inside a host folder that this backup lacks. Absent if there are none. */
  readonly missing_mounts?: readonly string[];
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

export type FileDeletionResource = FileChangeResource & {
  /** The id of the source that has the entry now. */
  readonly trash: string;
};

/** One version of a file or folder. `name` and `id` are its whole path. */
export type FoundFileResource = FileEntryResource & {
  /** The volume has this version, another one or none, or it could not be checked. */
  readonly state: 'current' | 'changed' | 'missing' | 'unknown';
  /** The volume itself, or else the newest copy with this version. */
  readonly source: FileSourceResource;
  /** False if the volume is destroyed, and no other has taken its name. */
  readonly has_volume: boolean;
  /** The id with which `kith backups:restore` restores it, if any. */
  readonly copy?: string | undefined;
};

export type UnsearchedResource = {
  /** Null for copies that cannot be listed. The message then describes them. */
  readonly source: FileSourceResource | null;
  readonly cause: 'timeout' | 'too_many' | 'forbidden' | 'failed';
  readonly message: string;
};

export type FileSearchResource = {
  /** Up to 200. Missing files come first, and the versions of a file are newest first. */
  readonly files: readonly FoundFileResource[];
  /** The number of versions that were found. */
  readonly total: number;
  /** The number of sources that were read to their end. */
  readonly searched: number;
  readonly unsearched: readonly UnsearchedResource[];
};
