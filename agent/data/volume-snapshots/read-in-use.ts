/*
 * Holds one instant of a volume still on its writer, without a second copy:
 *
 * 1. A survey notes the state of every name, and finds the busy folders: those with a file that may change
 *    (resting-folders.ts). In a library at night, there are often none.
 * 2. While the dynos run, each file of a busy folder goes into a pool (file-pool.ts): as a hard link if it rests, or else as a
 *    staged copy. During a short freeze, one more pass catches up with the latest changes (volume-follower.ts).
 * 3. The pool's files get the names of that instant in a private tree (private-tree.ts). Each resting folder is a symbolic
 *    link there, through which the backup reads it in place.
 * 4. A write to a linked file, or any change in a resting folder, spoils the backup. It is then repeated with more folders
 *    busy and more files staged, and reads only what has changed (src/data/backups/staging.ts).
 */
import { join } from 'node:path';
import { learn, type Lessons, NO_LESSONS } from '../../../src/data/backups/staging.ts';
import { withUnsettled } from '../../../src/data/backups/unsettled-files.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Freezer } from '../../../src/interfaces/freezer.ts';
import type { StillReading, StillResult } from '../../../src/interfaces/still-trees.ts';
import type { UnsettledFiles } from '../../../src/ledger/backups/backup-types.ts';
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

export type VolumeInUse = Pick<TreeSetup, 'source' | 'dir' | 'lastPath' | 'isDatabase'> & {
  readonly freezer: Freezer;
  /** Throws if `source` is no longer the volume, because a freeze then does not stop what writes to it. */
  readonly mustBeCurrent: () => void;
};

export async function readInUse<T>(
  volume: VolumeInUse,
  { work, signal, since, filesIn, ifUnchanged }: StillReading<T>,
  known: Lessons = NO_LESSONS,
): Promise<StillResult<T>> {
  const { source, dir, lastPath, isDatabase } = volume;
  await removeTree(dir);
  // `learn` ends this after seven attempts at most.
  for (let lessons = known; ;) {
    signal.throwIfAborted();
    volume.mustBeCurrent();
    await using thread = new TreeThread({ source, dir, lastPath, isDatabase, lessons }, signal);
    const at = await takeInstant(thread, volume, since(), signal);
    volume.mustBeCurrent();
    const { ignoresCtime, inPlace, bytes, unchangedAt, findings: early } = await thread.ask({ tag: 'build' });
    if (ifUnchanged !== undefined && unchangedAt !== null && lessons === known) {
      await thread.ask({ tag: 'dismantle' });
      return { result: ifUnchanged(unchangedAt) };
    }
    const tree = { folder: join(dir, TREE), at, ignoresCtime, inPlace, bytes, signal };
    const [outcome] = await Promise.allSettled(learn(lessons, early) === null ? [work(tree)] : []);
    const dismantled = await thread.ask({ tag: 'dismantle' });
    signal.throwIfAborted();
    const { findings, files } = outcome === undefined ? dismantled : await thread.ask({ tag: 'check', at });
    // restic fails if a file vanishes from a resting folder. That only calls for another attempt.
    if (outcome?.status === 'rejected' && !findings.hasMoved) throw outcome.reason;
    // The work must have followed the links, or a backup could lack most of the volume.
    const isShort =
      outcome?.status === 'fulfilled' && inPlace.length > 0 && (filesIn?.(outcome.value) ?? files) < files;
    const next = learn(lessons, { ...findings, hasMoved: findings.hasMoved || isShort });
    if (next === null && outcome?.status === 'fulfilled')
      return { result: outcome.value, unsettled: namesOf(findings.edited) };
    if (next === null) throw new PlatformError('internal', 'Cannot read the volume: its files kept changing');
    lessons = next;
  }
}

function namesOf(paths: readonly string[]): UnsettledFiles | undefined {
  let list: UnsettledFiles | undefined;
  for (const path of paths) list = withUnsettled(list, Buffer.from(path.slice(1), 'latin1').toString());
  return list;
}

/** Returns the time of the instant. */
async function takeInstant(
  thread: TreeThread,
  { freezer, source }: VolumeInUse,
  since: number | null,
  signal: AbortSignal,
): Promise<number> {
  for (const limitMs of FREEZE_LIMITS_MS) {
    try {
      let passMs = Infinity;
      for (let pass = 0; pass < PASSES_MAX && passMs > QUICK_PASS_MS; pass += 1) {
        const mapped = await freezer.mapped([source]);
        const began = performance.now();
        await thread.ask({ tag: 'pass', mapped, since });
        passMs = performance.now() - began;
      }
      signal.throwIfAborted();
      await using freeze = await freezer.freeze([source], Math.max(limitMs, 3 * passMs));
      const at = Date.now();
      await thread.ask({ tag: 'pass', mapped: freeze.mapped, since });
      if (await freeze.thaw()) return at;
    } catch (error) {
      // The cause may pass, for example if the Engine was too busy to answer.
      if (!(error instanceof PauseError) || limitMs === FREEZE_LIMITS_MS.at(-1)) throw error;
      await pause(AGAIN_MS, signal);
    }
  }
  throw new PlatformError('timeout', 'Cannot read the volume: its dynos could not be paused for long enough');
}
