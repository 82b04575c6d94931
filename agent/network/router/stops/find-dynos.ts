/* Finds out which dynos really run. Without an agent, the route table goes on listing those that have exited. */
import type { Resident } from '../../../../src/network/routing/stop-request.ts';
import { DYNO_LABEL, OWNER_VARIABLE } from '../../../lib/dyno-marks.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, listProcesses, signalAll } from '../../../lib/processes/process-tree.ts';
import { within } from '../../../lib/waiting/within.ts';

/** The host that asks waits only a little longer. */
const ENGINE_MS = 2_500;

export type Sought = { readonly residents: ReadonlyMap<string, Resident>; readonly areContainers: boolean };
/** `pids` is empty for a container. */
export type Found = { readonly dyno: string; readonly pids: readonly number[]; readonly kill: () => unknown };

/** In doubt, a dyno counts as running. */
export async function findDynos({ residents, areContainers }: Sought): Promise<readonly Found[]> {
  if (residents.size === 0) return [];
  if (!areContainers) return findProcesses(residents);
  try {
    return await within(findContainers(residents), ENGINE_MS, () => new Error('The Engine is silent'));
  } catch {
    return findMounts(residents);
  }
}

async function findContainers(residents: Sought['residents']): Promise<readonly Found[]> {
  const { connectEngine } = await import('../../../lib/docker/engine.ts');
  const engine = await connectEngine();
  const running = await engine.listContainers({ filters: { label: [DYNO_LABEL] } });
  return running.flatMap(({ Id, Labels: { [DYNO_LABEL]: dyno = '' } }) =>
    residents.has(dyno) ? { dyno, pids: [], kill: (): unknown => engine.getContainer(Id).kill() } : [],
  );
}

/** Without the Engine, only a volume that no process mounts proves an exit. Everyone may read a process's mounts. */
function findMounts(residents: Sought['residents']): readonly Found[] {
  const tables = [...new Set(listProcesses().map(({ pid }) => textOrEmpty(`/proc/${pid}/mountinfo`)))];
  return [...residents].flatMap(([dyno, { folders }]) => {
    const isMounted = folders.some(({ volume, copy }) =>
      tables.some((text) => text.includes(`/${volume}.${copy}`)),
    );
    return isMounted || folders.length === 0 ? { dyno, pids: [], kill: (): void => {} } : [];
  });
}

function findProcesses(residents: Sought['residents']): readonly Found[] {
  const all = listProcesses();
  return all.flatMap(({ pid }) => {
    const dyno = marksOf(pid).find((mark) => residents.has(mark));
    if (dyno === undefined) return [];
    const pids = familyOf(pid, all);
    return { dyno, pids, kill: (): void => signalAll(pids, 'SIGKILL') };
  });
}

/**
 * The places that may hold the id of a process's dyno. No single one is enough: a host may lack bubblewrap or cgroups,
 * and an environment may be hidden or overwritten.
 */
function marksOf(pid: number): readonly string[] {
  const read = (name: string): string => textOrEmpty(`/proc/${pid}/${name}`);
  const words = read('cmdline').split('\0');
  const owners = [...(words[0] === '/bin/bash' ? words : []), ...read('environ').split('\0')].filter((each) =>
    each.startsWith(`${OWNER_VARIABLE}=`),
  );
  return [
    ...(words.includes('bwrap') ? words.filter((_, at) => words[at - 1] === '--hostname') : []),
    ...[...owners, ...read('cgroup').split('\n')].map((path) => path.slice(path.lastIndexOf('/') + 1)),
  ];
}
