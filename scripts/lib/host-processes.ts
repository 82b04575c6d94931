import { setTimeout as sleep } from 'node:timers/promises';
import { isRunning } from '../../agent/lib/processes/is-running.ts';
import { argsOf, processTrees } from './process-trees.ts';

const GONE_MS = 60_000;
const LOOK_MS = 5;

/**
 * Lists the pids of a peer's agent, router, keeper and dynos: everything that a host crash would kill.
 * @param dir the peer's data directory, which appears in the command lines of its processes
 */
export function hostProcesses(dir: string): readonly number[] {
  const isOfHost = (pid: number): boolean =>
    argsOf(pid).some((arg) => arg === dir || arg.startsWith(`${dir}/`));
  return processTrees(isOfHost)
    .map(({ pid }) => pid)
    .filter((pid) => pid !== process.pid);
}

/**
 * Simulates a host crash by sending SIGKILL to all of a peer's processes at once. Blocks until they have exited (at
 * most `GONE_MS`), so that the caller can reuse their files and ports.
 */
export function killHost(dir: string): void {
  killProcesses(() => hostProcesses(dir));
}

/** Like `killHost`, but the caller's requests go on during the wait, which can be long on a busy machine. */
export async function killHostAsync(dir: string): Promise<void> {
  const mustWait = startKill(() => hostProcesses(dir));
  while (mustWait()) await sleep(LOOK_MS);
}

/** Kills the listed processes, and those that they start meanwhile. */
export function killProcesses(list: () => readonly number[]): void {
  const mustWait = startKill(list);
  while (mustWait()) pause(LOOK_MS);
}

/** Sends the signals. The result tells whether to keep waiting for the processes to exit. */
function startKill(list: () => readonly number[]): () => boolean {
  const doomed = stopAll(list);
  for (const pid of doomed) signal(pid, 'SIGKILL');
  const until = performance.now() + GONE_MS;
  return () => doomed.some(isRunning) && performance.now() < until;
}

/** Suspends all processes before the kill. A child started during the kill would be orphaned and never found. */
function stopAll(list: () => readonly number[]): readonly number[] {
  const stopped = new Set<number>();
  for (let before = -1; before !== stopped.size;) {
    before = stopped.size;
    for (const pid of list()) {
      if (stopped.has(pid)) continue;
      signal(pid, 'SIGSTOP');
      stopped.add(pid);
    }
  }
  return [...stopped];
}

function signal(pid: number, name: 'SIGSTOP' | 'SIGKILL'): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    // ESRCH means that the process has already exited.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
