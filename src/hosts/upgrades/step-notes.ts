import { listNames } from '../../api/survival/describe-loss.ts';
import { seesMajority } from '../../monitoring/notifications/senders.ts';
import type { Difference, StepSight } from './step-types.ts';

/** Such as "Locks: camera, notes". Null if there is nothing to name. */
export function naming(label: string, things: Iterable<{ readonly name: string }>): string | null {
  const names = new Set(Array.from(things, ({ name }) => name));
  return names.size === 0 ? null : `${label}: ${listNames([...names])}`;
}

/** On the other side of a split, an admin may have declined a step. */
export function whyCutOff({ peers }: Pick<StepSight, 'peers'>): string | null {
  if (seesMajority(peers)) return null;
  return naming(
    'It waits until more than half of the hosts are reachable. Bring these back, or remove them if they are gone',
    peers.flatMap(({ verdict, name, peer }) => (verdict === 'alive' ? [] : { name: name ?? peer })),
  );
}

export function pendingUnless(obstacle: string | null, note: string | null): Difference {
  return obstacle === null ? { state: 'pending', note } : { state: 'blocked', note: obstacle };
}
