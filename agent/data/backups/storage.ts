export type Content = AsyncIterable<Uint8Array> | readonly Uint8Array[];
export type ListedFile = { readonly name: string; readonly size: number };
/** Both ends are included. */
export type ByteRange = { readonly start: number; readonly end: number };
/** `roomBytes` is null if it is unknown. A versioned target keeps deleted files. */
export type TargetState = { readonly roomBytes: number | null; readonly isVersioned: boolean };

/**
 * A backup target: a directory, a bucket or a backup site. A path is an archive's name, or `REPOSITORY/FILE`.
 * Other clusters may share the target, so retention removes what the ledger records, and never what `names` finds.
 */
export interface BackupStorage {
  /** Sets the target up for a schedule, and checks that it accepts files. */
  prepare(): Promise<Pick<TargetState, 'isVersioned'>>;
  /** Rejects if the target is unavailable. */
  check(): Promise<TargetState>;
  /** The size of each of Kith's archives, by name. Repositories have size 0. */
  names(): Promise<ReadonlyMap<string, number>>;
  list(repository: string, folder: Folder): Promise<readonly ListedFile[]>;
  /** Null if the file does not exist. */
  size(path: string): Promise<number | null>;
  /** Stops at the end of the file. Fails with `not_found` or ENOENT if the file does not exist. */
  read(path: string, range?: ByteRange | null): AsyncIterable<Uint8Array>;
  /** The file appears only once it is complete and durable. Pass `bytes` only for a file that fits in memory. */
  write(path: string, chunks: Content, bytes?: number): Promise<void>;
  /** Succeeds if the file is already gone. */
  remove(path: string): Promise<void>;
  /** Removes the unfinished archives, or a repository's unfinished files, that a power cut left behind. */
  removeAbandoned?(repository?: string): Promise<void>;
  /** Only for a target whose folders outlast their files. */
  removeFolder?(repository: string): Promise<void>;
}

export const MARKER_NAME = '.kith-backups';
export const MARKER_TEXT = 'Kith stores backups here. Keep this file.\n';
/** @see https://restic.readthedocs.io/en/stable/100_references.html#repository-layout */
export const FOLDERS = ['snapshots', 'index', 'data', 'locks', 'keys'] as const;
export type Folder = (typeof FOLDERS)[number];
export const FILE_ID = /^[0-9a-f]{64}$/;

/** Where restic itself looks for a file in a directory or bucket. */
export function storedPath(path: string): string {
  return path.replace(/(?<=^|\/)data\/(..)/, 'data/$1/$1');
}
