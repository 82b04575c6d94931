import { readdirSync, statSync } from 'node:fs';
import { textOrEmpty } from '../files/text-or-empty.ts';

/** How the keeper finds every process of a dyno. */
export type Containment =
  /** A pid namespace: every process descends from bubblewrap's first process, even if it detaches. */
  | { readonly tag: 'namespace' }
  /**
   * No namespace: descendants, the session, and processes that have `marker` in their environment or run as `ownUid`.
   */
  | { readonly tag: 'marker'; readonly marker: string; readonly ownUid: number | null }
  /** An exec command: descendants and the session. Processes that escape belong to the dyno. */
  | { readonly tag: 'family' };

export type ProcessEntry = {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
};

/** Every process of a dyno that can be signalled; empty when all are gone. */
export function dynoProcesses(
  leader: number,
  containment: Containment,
  all: readonly ProcessEntry[] = listProcesses(),
): number[] {
  if (containment.tag === 'namespace') {
    // Skip bubblewrap and its init. Signalling them would terminate the dyno, which only SIGKILL should do.
    const inits = new Set(all.filter((process) => process.parent === leader).map((process) => process.pid));
    return descendants(leader, all).filter((pid) => !inits.has(pid));
  }
  const found = new Set(familyOf(leader, all));
  if (containment.tag === 'family') return [...found];
  for (const { pid } of all) {
    if (found.has(pid) || pid === process.pid) continue;
    if (isUidOf(pid, containment.ownUid) || hasMarker(pid, containment.marker)) found.add(pid);
  }
  return [...found];
}

/**
 * A process, its descendants, and the members of its session or group. The leader comes first, because a dyno's wrapper
 * must receive a stop signal before that signal terminates its children.
 */
export function familyOf(leader: number, all: readonly ProcessEntry[]): number[] {
  const isThere = all.some(({ pid }) => pid === leader);
  const found = new Set([...(isThere ? [leader] : []), ...descendants(leader, all)]);
  for (const { pid, group, session } of all) {
    if (pid === leader || group === leader || session === leader) found.add(pid);
  }
  return [...found];
}

/** The pids that must receive SIGKILL to kill the whole dyno. */
export function killTargets(leader: number, containment: Containment): number[] {
  if (containment.tag !== 'namespace') return dynoProcesses(leader, containment);
  // The kernel kills a whole namespace when its init dies. Until init exists, bubblewrap is the only process.
  const inits = listProcesses().filter((process) => process.parent === leader);
  return inits.length > 0 ? inits.map((process) => process.pid) : [leader];
}

/** Processes with `marker` (`NAME=value`, or a prefix of it) in their environment. */
export function markedProcesses(marker: string): number[] {
  return listProcesses().flatMap(({ pid }) => (pid !== process.pid && hasMarker(pid, marker) ? [pid] : []));
}

/** Skips processes that have exited or that this user may not signal. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ESRCH' && code !== 'EPERM') throw error;
    }
  }
}

function descendants(root: number, all: readonly ProcessEntry[]): number[] {
  const found: number[] = [];
  let parents = new Set([root]);
  while (parents.size > 0) {
    const children = all.filter((process) => parents.has(process.parent)).map((process) => process.pid);
    found.push(...children);
    parents = new Set(children);
  }
  return found;
}

/** All processes on this host except zombies. */
export function listProcesses(skipped?: ReadonlySet<number>): ProcessEntry[] {
  return readdirSync('/proc').flatMap((name) => {
    if (!/^\d+$/.test(name) || skipped?.has(Number(name)) === true) return [];
    const stat = textOrEmpty(`/proc/${name}/stat`);
    // The command name is in parentheses and may contain any character, so parse from the last ")".
    const [state, parent, group, session] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (state === undefined || parent === undefined || state === 'Z' || state === 'X') return [];
    return [{ pid: Number(name), parent: Number(parent), group: Number(group), session: Number(session) }];
  });
}

function hasMarker(pid: number, marker: string): boolean {
  return `\0${textOrEmpty(`/proc/${pid}/environ`)}`.includes(`\0${marker}`);
}

function isUidOf(pid: number, uid: number | null): boolean {
  return uid !== null && statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid === uid;
}
