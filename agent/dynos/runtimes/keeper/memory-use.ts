import { writeFileSync } from 'node:fs';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, type ProcessEntry } from '../../../lib/processes/process-tree.ts';
import type { CgroupFiles, Launch } from './protocol.ts';

/**
 * Whether a dyno has exceeded its memory limit, according to its cgroup or else the sum over its processes.
 * @param processes lists the host's processes; called only if needed
 */
export function exceedsMemory(
  leader: number,
  { memoryMiBMax, cgroup }: Launch,
  processes: () => readonly ProcessEntry[],
): boolean {
  if (memoryMiBMax === undefined) return false;
  if (typeof cgroup?.oom === 'string')
    return Number(/^oom_kill (\d+)/m.exec(textOrEmpty(cgroup.oom))?.[1] ?? 0) > 0;
  const pids = familyOf(leader, processes());
  const total = (kiBOf: (pid: number) => number): number =>
    pids.reduce((sum, pid) => sum + kiBOf(pid), 0) / 1024;
  // RSS is cheap to read but counts shared pages once per process, so confirm with the accurate PSS.
  return total(residentKiB) > memoryMiBMax && total(sharedOutKiB) > memoryMiBMax;
}

/**
 * Returns a function that says whether the kernel may have killed a process for memory lately. One file then stands for
 * those of all cgroups. It says so twice, because a cgroup's count follows the host's.
 */
export function watchKills(): () => boolean {
  let counts: readonly (string | undefined)[] = [];
  return () => {
    const count = /^oom_kill (\d+)/m.exec(textOrEmpty('/proc/vmstat'))?.[1];
    counts = [count, ...counts.slice(0, 2)];
    return count === undefined || count !== counts[2];
  };
}

/** Prevents new processes in a cgroup that is being killed. */
export function forbidForks(cgroup: CgroupFiles | null | undefined): void {
  if (typeof cgroup?.pidsMax !== 'string') return;
  try {
    writeFileSync(cgroup.pidsMax, '0', { flag: 'r+' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

function residentKiB(pid: number): number {
  const status = textOrEmpty(`/proc/${pid}/status`);
  return kiBIn(status, 'RssAnon') + kiBIn(status, 'RssShmem') + kiBIn(status, 'VmSwap');
}

/** Proportional set size (PSS): each page is divided among the processes that share it. */
function sharedOutKiB(pid: number): number {
  const rollup = textOrEmpty(`/proc/${pid}/smaps_rollup`);
  return kiBIn(rollup, 'Pss_Anon') + kiBIn(rollup, 'Pss_Shmem') + kiBIn(rollup, 'SwapPss');
}

export function kiBIn(text: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0);
}
