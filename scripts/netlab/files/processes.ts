import { existsSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { hostProcesses } from '../../lib/host-processes.ts';
import type { LabHost } from '../host.ts';
import { partOf, readWords, type HostPart } from '../process-parts.ts';
import { until } from '../until.ts';

export type Victim = HostPart | 'dyno' | 'restic';

export function pidsOf({ dir }: LabHost, victim: Victim): readonly number[] {
  return hostProcesses(dir).filter((pid) => {
    const [program = '', ...args] = readWords(pid, 'cmdline');
    if (victim === 'dyno') return basename(program) === 'python3' && args.includes('notes.py');
    return victim === 'restic' ? basename(program) === 'restic' : partOf(pid) === victim;
  });
}

/** Whether a signal or the freezer of cgroup v2 has paused the process. */
export function isPaused(pid: number): boolean {
  if (readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') T ')) return true;
  const cgroup = /^0::(.*)/m.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.[1];
  const events = `/sys/fs/cgroup${cgroup}/cgroup.events`;
  return existsSync(events) && readFileSync(events, 'utf8').includes('frozen 1');
}

/** Suspends the agent at a moment when it has paused the dyno. Returns the dyno's pid. */
export async function stopAgentInPause(host: LabHost): Promise<number> {
  const [[agent], [dyno]] = [pidsOf(host, 'agent'), pidsOf(host, 'dyno')];
  if (agent === undefined || dyno === undefined)
    throw new Error(`Found no agent with a dyno on ${host.name}`);
  const catchPause = (): number | false => {
    if (!isPaused(dyno)) return false;
    process.kill(agent, 'SIGSTOP');
    if (isPaused(dyno)) return dyno;
    process.kill(agent, 'SIGCONT');
    return false;
  };
  return until('a pause of the dyno', catchPause, 1);
}
