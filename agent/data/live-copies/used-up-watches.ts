import { watch } from 'node:fs';
import { join } from 'node:path';
import { WATCH_SETTING_PATH } from '../../../src/lib/limits/watch-limit.ts';
import type { Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';
import { namesOf } from '../../lib/files/disk.ts';
import { hasCode } from '../../lib/files/system-calls.ts';

/** Each pass of a live copy asks again for the watches that it lacks. So while one is free, it lacks none. */
export async function usedUpWatches(volumesDir: string, host: string): Promise<Problem | null> {
  const sources = join(volumesDir, '.mirrors/sources');
  if ((await namesOf(sources)).length === 0) return null;
  try {
    watch(sources).close();
    return null;
  } catch (error) {
    if (!hasCode(error, ['ENOSPC'])) throw error;
    return problem('watches_used_up', { host, limit: Number(textOrEmpty(WATCH_SETTING_PATH)) });
  }
}
