import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { familyOf, listProcesses } from '../../../lib/processes/process-tree.ts';

/** How long a sandbox may do nothing before its wrapper starts. */
export const QUIET_MS_MAX = 20_000;
const LOOK_MS = 2_000;

/**
 * Calls `onLate` if a sandbox takes too long to set up. Time in which it wants the CPU or the disk counts only toward
 * `msMax`. Time is counted in looks, so that a stall of the keeper is not blamed on the sandbox.
 */
export function watchSetUp(leader: number, msMax: number, onLate: (passedMs: number) => void): Disposable {
  let [passedMs, quietMs] = [0, 0];
  const look = (): void => {
    passedMs += LOOK_MS;
    if (!isBusy(leader) && !familyOf(leader, listProcesses()).some(isBusy)) quietMs += LOOK_MS;
    if (quietMs >= QUIET_MS_MAX || passedMs >= msMax) onLate(passedMs);
    else timer = setTimeout(look, LOOK_MS).unref();
  };
  let timer = setTimeout(look, LOOK_MS).unref();
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

function isBusy(pid: number): boolean {
  return /^State:\s+[RD]/m.test(textOrEmpty(`/proc/${pid}/status`));
}
