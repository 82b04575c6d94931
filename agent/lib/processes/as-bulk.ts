import { readScript } from '../../../outside/read-script.ts';
import { BULK_UNIT, GIVE_WAY } from '../../../src/lib/limits/give-way.ts';
import { textOrEmpty } from '../files/text-or-empty.ts';

/** The `cgroup.procs` file of each hierarchy, and the file that counts kills for memory. */
type BulkGroup = { readonly procs: readonly string[]; readonly oom: string | null };

const SCRIPT = readScript(import.meta.dirname, 'as-bulk.sh', {
  SCORE: GIVE_WAY.bulk.score,
  NICE: GIVE_WAY.bulk.nice,
});

let besideDynos: BulkGroup | null = null;

/**
 * Options for `run`, `streamOutput` and `Child` that start a program at the lowest rank.
 * Never use them for work that a frozen app, a dyno's start or a takeover waits for.
 */
export function asBulk(): { readonly launcher: readonly string[] } {
  const procs = besideDynos?.procs ?? bulkUnitFiles(textOrEmpty('/proc/self/cgroup'));
  return { launcher: ['/bin/sh', '-c', SCRIPT, 'sh', ...procs, '--'] };
}

/** A weight counts only among siblings, so a runtime that makes the dynos' cgroups also makes this one. */
export function setBulkGroup(group: BulkGroup | null): void {
  besideDynos = group;
}

/** Null if bulk programs have no memory cgroup beside the dynos. */
export function bulkKillsFile(): string | null {
  return besideDynos?.oom ?? null;
}

/** @param memberships the agent's /proc/PID/cgroup */
export function bulkUnitFiles(memberships: string): readonly string[] {
  const lines = memberships.matchAll(/^\d+:(|cpu|cpu,cpuacct|blkio|memory):(.*)\/kith\.service(?:\/.*)?$/gm);
  return [...lines].map(
    ([, tree, slice]) => `/sys/fs/cgroup${tree && `/${tree}`}${slice}/${BULK_UNIT}/cgroup.procs`,
  );
}
