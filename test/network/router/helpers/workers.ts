import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { hostProcesses } from '../../../../scripts/lib/host-processes.ts';
import { eventually } from '../../../helpers/eventually.ts';
import type { TestRouter } from './test-router.ts';

export function pidOf({ dir }: TestRouter, role: 'primary' | 'worker'): number {
  const pid = hostProcesses(dir).find(
    (each) => readFileSync(`/proc/${each}/cmdline`, 'utf8').includes('--worker') === (role === 'worker'),
  );
  if (pid === undefined) throw new Error(`No ${role} is running`);
  return pid;
}

function socketsOf(pid: number): ReadonlySet<string> {
  const beyondStdio = readdirSync(`/proc/${pid}/fd`).filter((fd) => Number(fd) > 2);
  const files = beyondStdio.map((fd) => readlinkSync(`/proc/${pid}/fd/${fd}`));
  return new Set(files.filter((file) => file.startsWith('socket:')));
}

/** Returns the worker's pid once it has the listening socket. The router does not wait for a slow worker. */
export function listeningWorker(router: TestRouter): Promise<number> {
  return eventually(() => {
    const worker = pidOf(router, 'worker');
    return socketsOf(worker).isDisjointFrom(socketsOf(pidOf(router, 'primary'))) ? null : worker;
  });
}

/** Suspends the primary, so that the worker accepts the connections. */
export async function atWorker<T>(router: TestRouter, work: () => Promise<T>): Promise<T> {
  await listeningWorker(router);
  const primary = pidOf(router, 'primary');
  process.kill(primary, 'SIGSTOP');
  try {
    return await work();
  } finally {
    process.kill(primary, 'SIGCONT');
  }
}
