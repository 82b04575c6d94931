/* The one check for features that wait until all members have upgraded. See docs/internals/formats.md. */
import { PlatformError } from './errors.ts';
import type { PeerFacts } from './facts.ts';
import type { View } from './ledger/view.ts';

export const FINISH_HINT = 'Upgrade all hosts with `kith upgrade`, then run `kith upgrade:finish`';

type Announced = Pick<PeerFacts, 'peer' | 'name' | 'format'>;
type Member = { readonly facts: Announced | null; readonly remembered?: Announced };

/**
 * The members whose agents are older than `format`, whether they are up or down.
 * A member that this peer has never heard of is left out.
 */
export function olderMembers(members: readonly Member[], format: number): readonly Announced[] {
  return members
    .flatMap(({ facts, remembered }) => facts ?? remembered ?? [])
    .filter((known) => (known.format ?? 1) < format);
}

export function haveUpgraded(members: readonly Member[], format: number): boolean {
  return olderMembers(members, format).length === 0;
}

/** @param feature completes "an older agent, which ignores …" */
export function mustHaveUpgraded(members: readonly Member[], format: number, feature: string): void {
  const [older] = olderMembers(members, format);
  if (older === undefined) return;
  throw new PlatformError('conflict', `"${older.name}" runs an older agent, which ignores ${feature}`, {
    hint: 'Upgrade Kith on that host first: see `kith help upgrade`. If it is gone for good, see `kith help peers:remove`',
  });
}

/**
 * Refuses a feature that is newer than the cluster's format.
 * @param action completes "Cannot …"
 */
export function mustHaveFormat(view: Pick<View, 'format'>, format: number, action: string): void {
  if (view.format >= format) return;
  throw new PlatformError('conflict', `Cannot ${action} until the upgrade of Kith is finished`, {
    hint: FINISH_HINT,
  });
}
