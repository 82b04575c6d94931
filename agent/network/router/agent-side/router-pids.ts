import { readdirSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import type { Vitals } from '../../../../src/network/routing/hang.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';

/** `start` tells the process from a later one with the same pid. */
export type RouterPid = { readonly pid: number; readonly parent: number; readonly start: string };

/** Positions in /proc/PID/stat, counted from the state. */
const FIELD = { parent: 1, userTicks: 11, systemTicks: 12, start: 19 } as const;
const TICK_MS = 10;

/** The router processes of a data directory, of any version. Includes workers and replaced routers. */
export function routerPids(dir: string): readonly RouterPid[] {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && isRouterOf(pid, dir))
    .flatMap((pid) => {
      const { [FIELD.parent]: parent, [FIELD.start]: start } = statOf(pid);
      return start !== undefined && isRouterOf(pid, dir) ? { pid, parent: Number(parent), start } : [];
    });
}

/** Null if the process has exited. */
export function vitalsOf({ pid, start }: RouterPid): Vitals | null {
  const waits = Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(threadFile(pid, 'status'))?.[1]) || null;
  const reads = Number(/^syscr: (\d+)/m.exec(threadFile(pid, 'io'))?.[1]) || null;
  const stat = statOf(pid);
  if (stat[FIELD.start] !== start || stat[0] === 'Z') return null;
  const cpuMs = (Number(stat[FIELD.userTicks]) + Number(stat[FIELD.systemTicks])) * TICK_MS;
  return { isRunnable: stat[0] === 'R', cpuMs, waits, reads };
}

function isRouterOf(pid: number, dir: string): boolean {
  try {
    // Reading the arguments of a process can wait for its disk, so other programs are left out first.
    if (!/^(?:node|MainThread)/.test(threadFile(pid, 'comm'))) return false;
    const words = threadFile(pid, 'cmdline').split('\0');
    const [, main = '', itsDir = ''] = words.filter((word) => !word.startsWith('-'));
    if (!/\/router\/main\.[jt]s$/.test(main) || basename(itsDir) !== basename(dir)) return false;
    // A container on this host may run another agent under the same path.
    return idOf(`/proc/${pid}/root/${itsDir}`) === idOf(dir);
  } catch {
    // It has exited, or belongs to another user.
    return false;
  }
}

function idOf(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev} ${ino}`;
}

function statOf(pid: number): readonly string[] {
  const stat = threadFile(pid, 'stat');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function threadFile(pid: number, name: string): string {
  return textOrEmpty(`/proc/${pid}/task/${pid}/${name}`);
}
