import { readFileSync } from 'node:fs';

/**
 * Reads a file of a process or cgroup, or returns '' if that has gone. Synchronous, because the thread pool may be busy
 * with a slow disk while dynos are paused.
 */
export function readKernelFile(path: string): string {
  return unlessEnded(() => readFileSync(path, 'latin1'), '');
}

export function unlessEnded<T>(work: () => T, otherwise: T): T {
  try {
    return work();
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '')) return otherwise;
    throw error;
  }
}

export function pidsIn(cgroup: string): number[] {
  return readKernelFile(`${cgroup}/cgroup.procs`)
    .split('\n')
    .map(Number)
    .filter((pid) => pid > 0);
}
