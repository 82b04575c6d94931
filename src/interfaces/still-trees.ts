import type { PeerId } from '../ids.ts';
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

/** Lets a backup read a volume while its dynos run. */
export interface StillTrees {
  /** The peer on which to call `read`: the holder of a current mirror, or else the writer. */
  readerOf(ref: VolumeRef): PeerId;
  /** If a file moved under `work`, passes its result to `discard` and runs it again on a new instant, a few times at most. */
  read<T>(ref: VolumeRef, reading: StillReading<T>): Promise<T>;
}
