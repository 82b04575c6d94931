import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import type { RepositoryFiles } from './repository-files.ts';
import { RepositoryLocked } from './run-restic.ts';

/** Enough for most prunes, which repack at most 2 GiB. */
const UNLOCKED_MS = 15 * 60_000;
const LOOKS: BackOff = { firstMs: 500, maxMs: 15_000 };

/** Repeats `work` once another command has unlocked the repository. The prune of `backups:destroy` outlasts its request. */
export async function whenUnlocked<T>(
  files: RepositoryFiles,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const deadline = performance.now() + UNLOCKED_MS;
  let looks = 0;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof RepositoryLocked)) throw error;
      do {
        if (performance.now() > deadline) throw error;
        looks += 1;
        await pause(backOffMs(LOOKS, looks, Math.random()), signal);
        signal.throwIfAborted();
      } while ((await files.list('locks')).length > 0);
    }
  }
}
