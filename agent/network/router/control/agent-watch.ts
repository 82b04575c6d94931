/*
 * A hung disk can block the agent inside a system call. It then sends no routes, while the other hosts take over its
 * work. The router notices this and ends, so that clients and the floating address go elsewhere. The agent starts a new
 * router once it runs again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';

const LOOK_MS = 4_000;
const BLOCKED_LOOKS = 6;
const GLANCE_MS = 100;
const GLANCES = 20;

/** Calls `onBlocked` at each look once the process has stayed in one uninterruptible wait. A busy one wakes in between. */
export function watchAgent(pid: number, onBlocked: () => void, lookMs: number = LOOK_MS): NodeJS.Timeout {
  let [known, looks]: [string | null, number] = [null, 0];
  return setInterval(() => {
    const wait = waitOf(pid);
    looks = wait !== null && wait === known ? looks + 1 : 0;
    known = wait;
    if (looks >= BLOCKED_LOOKS) onBlocked();
  }, lookMs).unref();
}

/** Whether the process is in an uninterruptible wait that lasts another 2 s. Resolves as soon as that wait ends. */
export async function staysBlocked(pid: number): Promise<boolean> {
  const wait = waitOf(pid);
  if (wait === null) return false;
  for (let glance = 0; glance < GLANCES; glance += 1) {
    await sleep(GLANCE_MS, null, { ref: false });
    if (waitOf(pid) !== wait) return false;
  }
  return true;
}

/** Identifies the main thread's wait by the number of its waits so far. Null if it is not blocked. */
function waitOf(pid: number): string | null {
  // The file is absent while the agent restarts.
  const status = textOrEmpty(`/proc/${pid}/status`);
  return /^State:\s+D.*^voluntary_ctxt_switches:\s+(\d+)/ms.exec(status)?.[1] ?? null;
}
