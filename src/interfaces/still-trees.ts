import type { PeerId, VolumeId } from '../ids.ts';
import type { UnsettledFiles } from '../ledger/backups/backup-types.ts';
import type { VolumeRef } from './volumes.ts';

/** A folder with one instant of a volume. What a reader finds in it counts only once `read` has returned. */
export type StillTree = {
  /** The same for each reading of a volume on one peer. */
  readonly folder: string;
  /** Wall ms. */
  readonly at: number;
  /** Every file that changed after the tree of `since` differs from it in inode, size or mtime. Otherwise compare ctime too. */
  readonly ignoresCtime?: boolean;
  /** Some of its folders, or `folder` itself, are symbolic links to follow. This has one path in each, as `/a/b` in latin1. */
  readonly inPlace?: readonly string[];
  /** The size of its files, if that is known. */
  readonly bytes?: number;
  readonly signal: AbortSignal;
};

export type StillReading<T> = {
  /** The `at` of the tree with which the next `work` compares its own. That may be the tree of the `work` before. */
  readonly since: () => number | null;
  readonly work: (tree: StillTree) => Promise<T>;
  /** Replaces the first `work` if the volume was at this time exactly as in the tree of `since`. */
  readonly ifUnchanged?: (at: number) => T;
  /** How many regular files the work has found. */
  readonly filesIn?: (result: T) => number;
  readonly signal: AbortSignal;
};

/** `unsettled` has the files that the result may not show as they were at the instant. */
export type StillResult<T> = { readonly result: T; readonly unsettled?: UnsettledFiles | undefined };

/** Relative to the reading of the databases. */
export type WatchPhase = 'before' | 'during' | 'after';

/** Keeps the files that were named or written since `before`, and existed at some time in `during`. One call at a time. */
export interface FileWatch extends AsyncDisposable {
  enter(phase: WatchPhase): Promise<void>;
  /** Copies those that have lost their names into folders, which last until disposal. `gap` says why some may be missing. */
  save(): Promise<{ readonly folders: ReadonlyMap<VolumeId, string>; readonly gap: string | null }>;
}

/** Lets a backup read a volume while its dynos run. */
export interface StillTrees {
  /** The peer on which to call `read`: the holder of a current mirror, or else the writer. */
  readerOf(ref: VolumeRef): PeerId;
  /** If files changed under `work`, runs it again on a new instant, a few times at most. */
  read<T>(ref: VolumeRef, reading: StillReading<T>): Promise<StillResult<T>>;
  /** Call it on the writer of these volumes. */
  watch(refs: readonly VolumeRef[], signal: AbortSignal): Promise<FileWatch>;
}
