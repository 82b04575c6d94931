import { readFile } from 'node:fs/promises';

/** Where the kernel does not list a process's children, they count as active for this many periods. */
const BLIND_PERIODS = 12;

/** Calls `onStuck` once a process and its descendants have done nothing for `idleMs`. Clear the timer when it exits. */
export function whenStuck(pid: number, idleMs: number, onStuck: () => void): NodeJS.Timeout {
  let before = '';
  let blindPeriods = 0;
  const check = async (): Promise<void> => {
    const now = await activityOf(String(pid)).catch(async () => {
      blindPeriods = Math.min(BLIND_PERIODS, blindPeriods + 1);
      return `${blindPeriods} ${await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '')}`;
    });
    if (now === before) onStuck();
    before = now;
  };
  return setInterval(() => void check(), idleMs).unref();
}

/** Text that changes when a process of the tree uses the CPU, starts or ends. See proc_pid_stat(5). */
async function activityOf(pid: string): Promise<string> {
  const children = (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).match(/\d+/g) ?? [];
  return (await Promise.all([readFile(`/proc/${pid}/stat`, 'utf8'), ...children.map(activityOf)])).join('');
}
