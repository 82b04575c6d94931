/*
 * Holds one instant of a volume still on its writer, without a second copy:
 *
 * 1. While the dynos run, each file goes into a pool (file-pool.ts): as a hard link if it rests, or else as a staged copy.
 * 2. During a short freeze, one more pass catches up with the latest changes (volume-follower.ts).
 * 3. The pool's files get the names of that instant in a private tree (private-tree.ts), and the backup reads it.
 * 4. Dynos may delete, rename or replace files meanwhile. Only a write to a linked file spoils the backup. It is then
 *    repeated with more files staged (src/data/backups/staging.ts).
 */
import { join } from 'node:path';
import { STAGING_ATTEMPTS } from '../../../src/data/backups/staging.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { StillReading } from '../../../src/interfaces/still-trees.ts';
import { PauseError } from '../../../src/interfaces/pause-error.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { TREE, type TreeSetup } from './protocol.ts';
import { TreeThread } from './tree-thread.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';

const PASSES_MAX = 5;
const AGAIN_MS = 500;
const QUICK_PASS_MS = 50;
/** A freeze lasts only as long as its pass. One that reaches its limit is wasted. */
const FREEZE_LIMITS_MS = [1_000, 4_000, 16_000, 60_000, 600_000] as const;

export type VolumeInUse = Pick<TreeSetup, 'source' | 'dir' | 'lastPath'> & {
  readonly freezer: Freezer;
  /** Throws if `source` is no longer the volume, because a freeze then does not stop what writes to it. */
  readonly mustBeCurrent: () => void;
};

export async function readInUse<T>(
  volume: VolumeInUse,
  { work, discard, signal, since = null }: StillReading<T>,
): Promise<T> {
  const { source, dir, lastPath } = volume;
  let restless: ReadonlySet<string> = new Set();
  await removeTree(dir);
  for (let attempt = 0; attempt < STAGING_ATTEMPTS; attempt += 1) {
    signal.throwIfAborted();
    volume.mustBeCurrent();
    await using thread = new TreeThread({ source, dir, lastPath, attempt, restless }, signal);
    const at = await takeInstant(thread, volume, signal);
    volume.mustBeCurrent();
    const built = await thread.ask({ tag: 'build', since });
    const tree = { folder: join(dir, TREE), at, ignoresCtime: built.ignoresCtime, signal };
    const [outcome] = await Promise.allSettled(built.restless.size === 0 ? [work(tree)] : []);
    const isRead = outcome?.status === 'fulfilled';
    let isStill = false;
    try {
      const checked = await thread.ask({ tag: 'dismantle', at: isRead ? at : null });
      isStill = checked.restless.size === 0;
      restless = restless.union(checked.restless);
    } finally {
      if (isRead && !isStill) await discard(outcome.value);
    }
    if (outcome?.status === 'rejected') throw outcome.reason;
    if (isRead && isStill) return outcome.value;
  }
  throw new PlatformError('internal', 'Cannot read the volume: its files kept changing');
}

/** Returns the time of the instant. */
async function takeInstant(
  thread: TreeThread,
  { freezer, source }: VolumeInUse,
  signal: AbortSignal,
): Promise<number> {
  for (const limitMs of FREEZE_LIMITS_MS) {
    try {
      let passMs = Infinity;
      for (let pass = 0; pass < PASSES_MAX && passMs > QUICK_PASS_MS; pass += 1) {
        const mapped = await freezer.mapped([source]);
        const began = performance.now();
        await thread.ask({ tag: 'pass', mapped });
        passMs = performance.now() - began;
      }
      signal.throwIfAborted();
      await using freeze = await freezer.freeze([source], Math.max(limitMs, 3 * passMs));
      const at = Date.now();
      await thread.ask({ tag: 'pass', mapped: freeze.mapped });
      if (await freeze.thaw()) return at;
    } catch (error) {
      // The cause may pass, for example if the Engine was too busy to answer.
      if (!(error instanceof PauseError) || limitMs === FREEZE_LIMITS_MS.at(-1)) throw error;
      await pause(AGAIN_MS, signal);
    }
  }
  throw new PlatformError('timeout', 'Cannot read the volume: its dynos could not be paused for long enough');
}
