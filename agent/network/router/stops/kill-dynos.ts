/* Kills dynos without their agent. Database servers have no guard, so ending the leases is not enough. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listProcesses } from '../../../lib/processes/process-tree.ts';
import { findDynos, type Sought } from './find-dynos.ts';

const EXIT_MS = 20_000;
const KILL_MS = 5_000;
const AGAIN_MS = 200;

/** Resolves with true once all the dynos have exited, or with false if that takes too long. */
export async function killDynos(dir: string, doomed: Sought): Promise<boolean> {
  // A guard works even if the Engine does not, and keeps a dyno that is just starting from running.
  for (const dyno of doomed.residents.keys())
    void writeFile(join(dir, 'leases', dyno), '0 0\n', { flag: 'r+' }).catch(() => null);
  // Processes lose their marks and their parents as they exit.
  const killed = new Set<number>();
  const deadline = performance.now() + EXIT_MS;
  for (let round = 0; performance.now() < deadline; round += 1) {
    const found = await findDynos(doomed);
    if (round > 0 && found.length === 0 && listProcesses().every(({ pid }) => !killed.has(pid))) return true;
    for (const pid of found.flatMap(({ pids }) => pids)) killed.add(pid);
    await Promise.race([
      Promise.allSettled(found.map(({ kill }) => kill())),
      sleep(KILL_MS, null, { ref: false }),
    ]);
    await sleep(AGAIN_MS);
  }
  return false;
}
