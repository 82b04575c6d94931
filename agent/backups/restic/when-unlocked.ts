import { pause } from '../../lib/waiting/pause.ts';
import type { RepositoryFiles } from './repository-files.ts';
import { RepositoryLocked } from './run-restic.ts';

/** Enough for most prunes, which repack at most 2 GiB. */
const UNLOCKED_MS = 15 * 60_000;
const LOOK_MS = { first: 500, max: 15_000 };

/** Repeats `work` once another command has unlocked the repository. The prune of `backups:destroy` outlasts its request. */
export async function whenUnlocked<T>(
  files: RepositoryFiles,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const deadline = performance.now() + UNLOCKED_MS;
  let lookMs = LOOK_MS.first;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof RepositoryLocked)) throw error;
      do {
        if (performance.now() > deadline) throw error;
        await pause(lookMs, signal);
        signal.throwIfAborted();
        lookMs = Math.min(lookMs * 2, LOOK_MS.max);
      } while ((await files.list('locks')).length > 0);
    }
  }
}
