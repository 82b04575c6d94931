import type { ChildProcess } from 'node:child_process';
import { readFile } from 'node:fs/promises';

/** Flushing a large file to an SD card can block a process for minutes. */
const STUCK_MS = 5 * 60_000;
/** Where the kernel does not show a process tree's activity, the process gets this many periods in total. */
const BLIND_PERIODS = 12;

/** Kills a process once it and its descendants have done nothing for `stuckMs`. Slow work may take any time. */
export function killWhenStuck(child: ChildProcess, stuckMs = STUCK_MS): void {
  const { pid } = child;
  if (pid === undefined) return;
  let before = '';
  let blindPeriods = 0;
  const check = async (): Promise<void> => {
    const now = await activityOf(String(pid)).catch(() =>
      String(Math.min(BLIND_PERIODS, (blindPeriods += 1))),
    );
    if (now === before) child.kill('SIGKILL');
    before = now;
  };
  const timer = setInterval(() => void check(), stuckMs).unref();
  child.once('exit', () => clearInterval(timer));
}

/** Text that changes when a process of the tree uses the CPU, starts or ends. See proc_pid_stat(5). */
async function activityOf(pid: string): Promise<string> {
  const children = (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).match(/\d+/g) ?? [];
  return (await Promise.all([readFile(`/proc/${pid}/stat`, 'utf8'), ...children.map(activityOf)])).join('');
}
