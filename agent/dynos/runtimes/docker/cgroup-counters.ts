/*
 * Reads a container's statistics where the Engine reads them. A request to the Engine wakes dockerd, containerd and the
 * container's shim, and has them collect far more than Kith needs.
 */
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';

/** The fields used from the Engine's stats response, for cgroup v1 or v2. */
export type EngineStats = {
  readonly memory_stats?: { readonly stats?: Readonly<Record<string, number>> };
  readonly cpu_stats?: { readonly cpu_usage?: { readonly total_usage?: number } };
  readonly pids_stats?: { readonly current?: number };
};

/** The paths of a container's files. */
export type Counters = { readonly memory: string; readonly cpu: string; readonly pids: string };

/** Null if this agent cannot see the container's process, as when the Engine runs in a virtual machine. */
export function findCounters(pid: number, id: string, root: string = ''): Counters | null {
  const lines = textOrEmpty(`${root}/proc/${pid}/cgroup`);
  const fileOf = (controller: string, name: string): string | null => {
    // An init in the container may have moved itself to a cgroup further down.
    const dir = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(.*?${id}[^/\\n]*)`, 'm').exec(
      lines,
    )?.[1];
    return dir === undefined ? null : `${root}/sys/fs/cgroup/${controller}${dir}/${name}`;
  };
  const memory = fileOf('memory', 'memory.stat') ?? fileOf('', 'memory.stat');
  const cpu = fileOf('cpuacct', 'cpuacct.usage') ?? fileOf('', 'cpu.stat');
  const pids = fileOf('pids', 'pids.current') ?? fileOf('', 'pids.current');
  return memory === null || cpu === null || pids === null ? null : { memory, cpu, pids };
}

/** Null if the container has ended, or a file cannot be read. */
export function readCounters(counters: Counters): EngineStats | null {
  const memory = textOrEmpty(counters.memory);
  const cpu = textOrEmpty(counters.cpu);
  const current = Number(textOrEmpty(counters.pids));
  if (memory === '' || cpu === '' || current === 0) return null;
  const usedUs = numbersIn(cpu)['usage_usec'];
  return {
    memory_stats: { stats: numbersIn(memory) },
    cpu_stats: { cpu_usage: { total_usage: usedUs === undefined ? Number(cpu) : usedUs * 1_000 } },
    pids_stats: { current },
  };
}

function numbersIn(text: string): Record<string, number> {
  return Object.fromEntries(
    text.matchAll(/^(\w+) (\d+)$/gm).map(([, name = '', value]) => [name, Number(value)]),
  );
}
