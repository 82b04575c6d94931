import { textOrEmpty } from '../files/text-or-empty.ts';

/** The position of `num_threads` in /proc/PID/stat, counted from the state. */
const THREADS_FIELD = 17;

/**
 * A zombie counts as exited, because its parent may be slow to reap it. But the state is that of the first thread. Until
 * the others end, for example after a slow `fsync`, the process keeps its locks and ports.
 */
export function isRunning(pid: number): boolean {
  const stat = textOrEmpty(`/proc/${pid}/stat`);
  if (stat === '') return false;
  const fromState = stat.slice(stat.lastIndexOf(')') + 2);
  return !/^[ZX]/.test(fromState) || Number(fromState.split(' ')[THREADS_FIELD]) > 1;
}
