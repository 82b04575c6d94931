/*
 * A hung disk can block the agent inside a system call. It then sends no routes, while the other hosts take over its
 * work. The router notices this and ends, so that clients and the floating address go elsewhere. The agent starts a new
 * router once it runs again.
 */
import { readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { listProcesses } from '../../../lib/processes/process-tree.ts';

const LOOK_MS = 4_000;
const BLOCKED_LOOKS = 6;
const GLANCE_MS = 100;
const GLANCES = 20;
const BLOCKED = /^State:\s+D.*^voluntary_ctxt_switches:\s+(\d+)/ms;
const WAITING = /^State:\s+[DS].*^voluntary_ctxt_switches:\s+(\d+)/ms;

/** Calls `onBlocked` at each look once the process has stayed in one uninterruptible wait. A busy one wakes in between. */
export function watchAgent(pid: number, onBlocked: () => void, lookMs: number = LOOK_MS): NodeJS.Timeout {
  let [known, looks]: [string | null, number] = [null, 0];
  return setInterval(() => {
    const wait = waitOf(pid, BLOCKED);
    looks = wait !== null && wait === known ? looks + 1 : 0;
    known = wait;
    if (looks >= BLOCKED_LOOKS) onBlocked();
  }, lookMs).unref();
}

/**
 * Whether a disk blocks the process for another 2 s. Resolves as soon as that wait ends. The main thread may merely sleep
 * while another is blocked: `spawn` waits until the child has loaded its program, and a blocked thread may hold a lock.
 */
export async function staysBlocked(pid: number): Promise<boolean> {
  const wait = waitOf(pid, WAITING);
  if (wait === null) return false;
  let blocked: readonly { readonly id: number; readonly wait: string | null }[] | undefined;
  for (let glance = 0; glance < GLANCES; glance += 1) {
    await sleep(GLANCE_MS, null, { ref: false });
    if (waitOf(pid, WAITING) !== wait) return false;
    blocked ??= threadsAndChildren(pid).map((id) => ({ id, wait: waitOf(id, BLOCKED) }));
    blocked = blocked.filter((each) => each.wait !== null && waitOf(each.id, BLOCKED) === each.wait);
    if (blocked.length === 0) return false;
  }
  return true;
}

function threadsAndChildren(pid: number): readonly number[] {
  try {
    const children = listProcesses().flatMap((each) => (each.parent === pid ? each.pid : []));
    return [...readdirSync(`/proc/${pid}/task`).map(Number), ...children];
  } catch {
    // The agent has just exited.
    return [];
  }
}

/** Identifies a thread's wait by the number of its waits so far. Null if it is in another state. */
function waitOf(id: number, state: RegExp): string | null {
  // The file is absent while the agent restarts.
  return state.exec(textOrEmpty(`/proc/${id}/status`))?.[1] ?? null;
}
