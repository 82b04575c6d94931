import type { PeerId, VolumeId } from '../ids.ts';
import type { VolumeRef } from './volumes.ts';

/** A folder with one instant of a volume. No dyno can change its names or links. */
export type StillTree = {
  /** The same for each reading of a volume on one peer. */
  readonly folder: string;
  /** Wall ms. */
  readonly at: number;
  /** Every file that changed after the tree of `since` differs from it in inode, size or mtime. Otherwise compare ctime too. */
  readonly ignoresCtime?: boolean;
  readonly signal: AbortSignal;
};

export type StillReading<T> = {
  /** The `at` of the tree with which `work` compares this one. */
  readonly since?: number | null;
  readonly work: (tree: StillTree) => Promise<T>;
  readonly discard: (result: T) => Promise<void>;
  readonly signal: AbortSignal;
};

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
  /** If a file moved under `work`, passes its result to `discard` and runs it again on a new instant, a few times at most. */
  read<T>(ref: VolumeRef, reading: StillReading<T>): Promise<T>;
  /** Call it on the writer of these volumes. */
  watch(refs: readonly VolumeRef[], signal: AbortSignal): Promise<FileWatch>;
}
