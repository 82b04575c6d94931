/* Kills dynos without their agent. Database servers have no guard, so ending the leases is not enough. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Folder } from '../../../../src/network/routing/stop-request.ts';
import { DYNO_LABEL, OWNER_VARIABLE } from '../../../lib/dyno-marks.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, listProcesses, signalAll } from '../../../lib/processes/process-tree.ts';
import { within } from '../../../lib/waiting/within.ts';

const EXIT_MS = 20_000;
const ENGINE_MS = 8_000;
const AGAIN_MS = 100;

export type Doomed = {
  readonly dynos: readonly string[];
  readonly folders: readonly Folder[];
  readonly areContainers: boolean;
};

/** Resolves with true once all the dynos have exited, or with false if that takes too long. */
export async function killDynos(dir: string, { dynos, folders, areContainers }: Doomed): Promise<boolean> {
  // A guard works even if the Engine does not, and keeps a dyno that is just starting from running.
  for (const dyno of dynos)
    void writeFile(join(dir, 'leases', dyno), '0 0\n', { flag: 'r+' }).catch(() => null);
  const killed = new Set<number>();
  const deadline = performance.now() + EXIT_MS;
  while (performance.now() < deadline) {
    const wasAnyLeft = areContainers
      ? await within(killContainers(dynos), ENGINE_MS, () => new Error('Timed out')).catch(() =>
          isMounted(folders),
        )
      : killProcesses(dynos, killed);
    if (!wasAnyLeft) return true;
    await sleep(AGAIN_MS);
  }
  return false;
}

async function killContainers(dynos: readonly string[]): Promise<boolean> {
  const { connectEngine, unlessGone } = await import('../../../lib/docker/engine.ts');
  const engine = await connectEngine();
  const running = await engine.listContainers({ filters: { label: [DYNO_LABEL] } });
  const found = running.filter(({ Labels }) => dynos.includes(Labels[DYNO_LABEL] ?? ''));
  await Promise.all(found.map(({ Id }) => unlessGone(engine.getContainer(Id).kill())));
  return found.length > 0;
}

/** Whether any container still has one of the folders. Everyone may read a process's mounts. */
function isMounted(folders: readonly Folder[]): boolean {
  return listProcesses().some(({ pid }) => {
    const mounts = textOrEmpty(`/proc/${pid}/mountinfo`);
    return folders.some(({ volume, copy }) => mounts.includes(`/${volume}.${copy}`));
  });
}

/** @param killed remembers the processes of earlier rounds, which lose their marks and parents as they exit */
function killProcesses(dynos: readonly string[], killed: Set<number>): boolean {
  const all = listProcesses();
  const found = all.flatMap(({ pid }) => (dynos.includes(dynoOf(pid) ?? '') ? familyOf(pid, all) : []));
  signalAll(found, 'SIGKILL');
  for (const pid of found) killed.add(pid);
  return all.some(({ pid }) => killed.has(pid));
}

/** Bubblewrap gets the dyno's id as its hostname. A dyno without it has the id in its environment. */
function dynoOf(pid: number): string | undefined {
  const words = textOrEmpty(`/proc/${pid}/cmdline`).split('\0');
  if (words.includes('bwrap')) return words[words.indexOf('--hostname') + 1];
  const variables = textOrEmpty(`/proc/${pid}/environ`).split('\0');
  return variables
    .find((each) => each.startsWith(`${OWNER_VARIABLE}=`))
    ?.split('/')
    .at(-1);
}
