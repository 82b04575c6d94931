import { readdirSync, readFileSync } from 'node:fs';

/** Linux reports CPU time in hundredths of a second on every architecture that Kith runs on. */
const TICK_MS = 10;

export type ProcessEntry = {
  readonly pid: number;
  readonly parent: number;
  /** Includes the children that have ended. */
  readonly cpuMs: number;
};

/** Lists the processes that `isRoot` accepts, and all their descendants. */
export function processTrees(isRoot: (pid: number) => boolean): readonly ProcessEntry[] {
  const all = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => entryOf(Number(name)) ?? []);
  const children = Map.groupBy(all, ({ parent }) => parent);
  const found = new Set(all.filter(({ pid }) => isRoot(pid)));
  // The loop also visits the entries that it adds.
  for (const { pid } of found) for (const child of children.get(pid) ?? []) found.add(child);
  return [...found];
}

export function argsOf(pid: number): readonly string[] {
  return read(pid, 'cmdline')?.split('\0') ?? [];
}

function entryOf(pid: number): ProcessEntry | null {
  const stat = read(pid, 'stat');
  if (stat === null) return null;
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return { pid, parent: Number(fields[1]), cpuMs: ticks * TICK_MS };
}

function read(pid: number, file: string): string | null {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // The process has just exited.
    return null;
  }
}
