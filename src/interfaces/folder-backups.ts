import type { RawEntry } from '../api/files/folder-page.ts';
import type { Skipped } from '../api/files/restore-tally.ts';
import type { PeerId } from '../ids.ts';
import type { Progress } from '../lib/text/time-left.ts';

export type FolderRestore = {
  readonly name: string;
  /** The id of a snapshot of that folder. */
  readonly snapshot: string;
  /** The only file or folder to restore. */
  readonly path: string | null;
  /** Whether files at or below `path` are replaced. */
  readonly overwrites: boolean;
};

export type RestoredFiles = {
  readonly added: number;
  readonly replaced: number;
  readonly bytes: number;
  readonly skipped: readonly Skipped[];
  /** The number of entries that could not be written. */
  readonly failed: number;
  readonly warnings: readonly string[];
};

/** Work in a host folder, on a host that has it. */
export interface FolderBackups {
  /** Rejects with the reason if that host's agent cannot read the folder. */
  mustRead(peer: PeerId, name: string): Promise<void>;
  /** Returns those of these raw paths that exist. */
  lookUp(peer: PeerId, name: string, paths: readonly string[]): Promise<readonly RawEntry[]>;
  /** It goes on if the caller stops waiting. */
  restore(peer: PeerId, restore: FolderRestore): Promise<RestoredFiles>;
  /** Null unless that host is restoring the folder. */
  progress(peer: PeerId, name: string): Promise<Progress | null>;
}
