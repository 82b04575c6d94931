import type { Resource } from './shortage.ts';
import { formatSize } from '../../lib/text/format-size.ts';

/** `cpu` is in seconds, and the others in bytes. `cpu` and `disk` are totals, and include children that have ended. */
export type ProcessUse = Readonly<Record<Resource, number>> & {
  readonly parent: number;
  readonly name: string;
};
export type ProcessLook = { readonly seconds: number; readonly byPid: ReadonlyMap<number, ProcessUse> };

/** `job` is a program that the agent has started. A `container` is not a dyno. */
export type LoadOwner = {
  readonly type: 'app' | 'agent' | 'router' | 'job' | 'container' | 'program';
  readonly name: string;
};
export type LoadUser = LoadOwner & { readonly amount: string };

/** Less cannot be the cause. That may lie outside a container, or be a process that this user cannot measure. */
const AMOUNT_MIN: Readonly<Record<Resource, number>> = { cpu: 0.1, memory: 2 ** 26, disk: 2 ** 20 };

/** @param owners by the pid of the first process. They also own its descendants */
export function largestUser(
  resource: Resource,
  [before, after]: readonly [ProcessLook, ProcessLook],
  owners: ReadonlyMap<number, LoadOwner>,
): LoadUser | null {
  const sums = new Map<string, { readonly owner: LoadOwner; amount: number }>();
  const add = (look: ProcessLook, pid: number, amount: number): void => {
    const owner = ownerOf(look, pid, owners);
    const key = `${owner.type} ${owner.name}`;
    sums.set(key, { owner, amount: amount + (sums.get(key)?.amount ?? 0) });
  };
  // The kernel may have killed the largest by the second look.
  if (resource === 'memory') for (const [pid, use] of before.byPid) add(before, pid, use.memory);
  else {
    const seconds = after.seconds - before.seconds;
    for (const [pid, use] of after.byPid) add(after, pid, use[resource] / seconds);
    for (const [pid, use] of before.byPid) {
      const heir = lineOf(before, pid).find((each) => after.byPid.has(each));
      if (heir !== undefined) add(after, heir, -use[resource] / seconds);
    }
  }
  const [largest] = [...sums.values()].sort((a, b) => b.amount - a.amount);
  if (largest === undefined || !(largest.amount >= AMOUNT_MIN[resource])) return null;
  const { owner, amount } = largest;
  const size = formatSize(amount);
  return {
    ...owner,
    amount: { cpu: `${amount.toFixed(1)} cores`, memory: size, disk: `${size}/s` }[resource],
  };
}

function ownerOf(look: ProcessLook, pid: number, owners: ReadonlyMap<number, LoadOwner>): LoadOwner {
  const name = look.byPid.get(pid)?.name ?? '';
  for (const each of lineOf(look, pid)) {
    const owner = owners.get(each);
    if (owner !== undefined) return owner.type === 'agent' && each !== pid ? { type: 'job', name } : owner;
    if (look.byPid.get(each)?.name === 'containerd-shim') return { type: 'container', name };
  }
  return { type: 'program', name };
}

/** The process and its ancestors. A pid that was reused during the look can make a loop. */
function lineOf({ byPid }: ProcessLook, pid: number): readonly number[] {
  const line = new Set([pid]);
  for (const each of line) line.add(byPid.get(each)?.parent ?? each);
  return [...line];
}
