import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import type { FileContent } from './file-content.ts';

/** @see https://restic.readthedocs.io/en/stable/100_references.html#repository-layout */
export const FOLDERS = ['snapshots', 'index', 'data', 'locks', 'keys'] as const;
export type Folder = (typeof FOLDERS)[number];
export const FILE_ID = /^[0-9a-f]{64}$/;
/** A file as restic's REST protocol names it. */
export const FILE_NAME = new RegExp(`^(config|(${FOLDERS.join('|')})/[0-9a-f]{64})$`);
/** restic renews a lock every 5 minutes. */
export const STALE_LOCK_MS = 30 * 60_000;

export type Repository = {
  readonly target: BackupTarget;
  readonly name: string;
  readonly passphrase: Sealed | null;
};
export type ListedFile = { readonly name: string; readonly size: number };
/** Both ends are included. */
export type ByteRange = { readonly start: number; readonly end: number };

/** The files of one repository. restic keeps them near 16 MiB. */
export interface RepositoryFiles {
  /** Rejects if the target is unavailable. `roomBytes` is null if it is unknown. */
  probe(): Promise<{ readonly roomBytes: number | null; readonly isVersioned: boolean }>;
  list(folder: Folder): Promise<readonly ListedFile[]>;
  /** Null if the file does not exist. */
  size(file: string): Promise<number | null>;
  /** Rejects with `not_found` if the file does not exist. The caller must read the content. */
  read(file: string, range: ByteRange | null): Promise<FileContent>;
  /** The file appears only once it is complete and durable. */
  write(file: string, content: FileContent): Promise<void>;
  /** Succeeds if the file is already gone. */
  remove(file: string): Promise<void>;
  destroy(): Promise<void>;
}

/** Where restic itself looks for a file in a directory or bucket. */
export function storedPath(file: string): string {
  return file.replace(/^data\/(..)/, 'data/$1/$1');
}
