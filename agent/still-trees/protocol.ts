import type { PlatformError } from '../../src/errors.ts';

/** Folders in `TreeSetup.dir`. */
export const [POOL, TREE] = ['pool', 'tree'] as const;

export type TreeSetup = {
  readonly source: string;
  /** A new folder on the volume's file system. */
  readonly dir: string;
  /** The file of `LastTree`. */
  readonly lastPath: string;
  readonly attempt: number;
  readonly restless: ReadonlySet<string>;
};

/** `stop` is shared memory, because the thread reads no messages while it works. */
export type ThreadData = TreeSetup & { readonly stop: Int32Array };

export type TreeRequest =
  | { readonly tag: 'pass'; readonly mapped: ReadonlySet<bigint> }
  | { readonly tag: 'build'; readonly since: number | null }
  | { readonly tag: 'dismantle'; readonly at: number | null }
  | { readonly tag: 'close' };

export type TreeState = { readonly ignoresCtime: boolean; readonly restless: ReadonlySet<string> };
export type TreeFailure = Pick<PlatformError, 'code' | 'message' | 'hint'>;
