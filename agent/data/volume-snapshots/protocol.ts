import type { Findings, Lessons } from '../../../src/data/backups/staging.ts';
import type { PlatformError } from '../../../src/errors.ts';
import type { StillTree, WatchPhase } from '../../../src/interfaces/still-trees.ts';

/** Folders in `TreeSetup.dir`. */
export const [POOL, TREE] = ['pool', 'tree'] as const;

export type TreeSetup = {
  readonly source: string;
  /** A new folder on the volume's file system. */
  readonly dir: string;
  /** The file of `LastTree`. */
  readonly lastPath: string;
  /** All its files belong to one database server. */
  readonly isDatabase: boolean;
  readonly lessons: Lessons;
};

/** `stop` is shared memory, because the thread reads no messages while it works. */
export type ThreadData<Setup = TreeSetup> = Setup & { readonly stop: Int32Array };

export type TreeRequest =
  /** The first pass begins with the survey. */
  | { readonly tag: 'pass'; readonly mapped: ReadonlySet<bigint>; readonly since: number | null }
  | { readonly tag: 'build' | 'dismantle' | 'close' }
  | { readonly tag: 'check'; readonly at: number };

/** `files` counts those of the tree, once it has been checked. */
export type TreeState = Required<Pick<StillTree, 'ignoresCtime' | 'inPlace' | 'bytes'>> & {
  readonly files: number;
  /** The time of the survey, if that found the volume as it was in the tree of `since`. */
  readonly unchangedAt: number | null;
  readonly findings: Findings;
};
export type TreeFailure = Pick<PlatformError, 'code' | 'message' | 'hint'>;

/** With a volume's id, this names a folder in `WatchSetup.dir`, and so the root of a snapshot. */
export const DELETED = 'deleted-';

/** `sources` has the folder of each volume, by id. */
export type WatchSetup = Pick<TreeSetup, 'dir'> & { readonly sources: ReadonlyMap<string, string> };
export type WatchRequest = { readonly tag: WatchPhase | 'save' | 'close' };
export type WatchState = { readonly saved: readonly string[]; readonly gap: string | null };
