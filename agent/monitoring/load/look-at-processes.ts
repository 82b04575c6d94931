import { readScript } from '../../../outside/read-script.ts';
import { run } from '../../../outside/run.ts';
import type { ProcessLook, ProcessUse } from '../../../src/monitoring/load/largest-user.ts';

const SCRIPT = readScript(import.meta.dirname, 'look-at-processes.sh');
const LOOK_MS_MAX = 30_000;
const KERNEL_THREAD = 0x20_0000;
const TICKS_PER_SECOND = 100;

/** Two looks, a second apart. A child takes them, because the files of a process that is stuck can block their reader. */
export async function lookAtProcesses(signal: AbortSignal): Promise<readonly [ProcessLook, ProcessLook]> {
  const text = await run('sh', ['-c', SCRIPT], { withinMs: LOOK_MS_MAX, isGroup: true, signal });
  const [, before = '', after = ''] = text.split(/^uptime:/m);
  return [parseLook(before), parseLook(after)];
}

/** @see proc_pid_stat(5) */
export function parseLook(text: string): ProcessLook {
  const files = Map.groupBy(text.split('\n'), (line) => line.slice(0, line.indexOf(':')));
  const sumIn = (line: string): number =>
    line.matchAll(/(?::\s+|[rw]bytes=)(\d+)/g).reduce((sum, [, number]) => sum + Number(number), 0);
  const cgroupOf = (pid: number): string => files.get(`${pid}/cgroup`)?.[0]?.split('::')[1] ?? '';
  const byPid = new Map<number, ProcessUse>();
  const counted = new Set<string>();
  for (const [file, lines] of files) {
    const [, name, rest = ''] = /^\d+\/stat:\d+ \((.*)\) (.*)$/s.exec(lines.join(' ')) ?? [];
    if (name === undefined) continue;
    const pid = Number.parseInt(file, 10);
    const fields = rest.split(' ').map(Number);
    // It works for other processes, and nobody can stop it.
    if (((fields[6] ?? 0) & KERNEL_THREAD) !== 0) continue;
    const [parent = 0, cgroup] = [fields[1], cgroupOf(pid)];
    let disk = files.get(`${pid}/io`)?.join(' ');
    // Only root sees the traffic of other users' processes. That of a container or service counts for its first one.
    if (disk === undefined && cgroup !== cgroupOf(parent) && !counted.has(cgroup)) {
      counted.add(cgroup);
      // An encrypted disk is listed twice.
      disk = files.get(`/sys/fs/cgroup${cgroup}/io.stat`)?.toSorted((a, b) => sumIn(b) - sumIn(a))[0];
    }
    byPid.set(pid, {
      parent,
      name: name.endsWith('MainThread') ? 'node' : name,
      cpu: fields.slice(11, 15).reduce((sum, ticks) => sum + ticks, 0) / TICKS_PER_SECOND,
      memory: 1_024 * sumIn(files.get(`${pid}/status`)?.join(' ') ?? ''),
      disk: sumIn(disk ?? ''),
    });
  }
  return { seconds: Number.parseFloat(text), byPid };
}
