import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { resolves } from '../../outside/resolves.ts';

/**
 * A server keeps this file in its volume while its port is open but it is not ready. PostgreSQL, for example, opens its
 * port before it accepts queries. The dyno is up once the file is gone.
 */
export const STARTING_FILE = '.kith-starting';

const LOOK_EVERY_MS = 20;
/** After this time the file is ignored, because a killed server may have left it behind. */
const WAIT_MS_MAX = 30_000;

/** @param folders the folders of the dyno's volumes */
export async function untilStarted(folders: readonly string[]): Promise<void> {
  const deadline = performance.now() + WAIT_MS_MAX;
  for (const folder of folders) {
    while (performance.now() < deadline && (await resolves(lstat(join(folder, STARTING_FILE))))) {
      await sleep(LOOK_EVERY_MS);
    }
  }
}
