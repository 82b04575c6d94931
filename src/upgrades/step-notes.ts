import { listNames } from '../api/survival/describe-loss.ts';
import { olderMembers } from '../upgraded.ts';
import type { Difference, StepSight } from './step-types.ts';

/** Such as "Locks: camera, notes". Null if there is nothing to name. */
export function naming(label: string, things: Iterable<{ readonly name: string }>): string | null {
  const names = new Set(Array.from(things, ({ name }) => name));
  return names.size === 0 ? null : `${label}: ${listNames([...names])}`;
}

export function whyTooOld({ peers }: StepSight, format: number): string | null {
  return naming('First upgrade these hosts, or remove them if they are gone', olderMembers(peers, format));
}

export function pendingUnless(obstacle: string | null, note: string | null): Difference {
  return obstacle === null ? { state: 'pending', note } : { state: 'blocked', note: obstacle };
}
