/* The one check for features that wait until all members have upgraded. See docs/formats.md. */
import { PlatformError } from './errors.ts';
import type { PeerFacts } from './facts.ts';

type Member = { readonly facts: PeerFacts | null };

/**
 * The members whose agents are older than `format`, whether they are up or down.
 * A member without facts is left out, so that a host that is gone for good does not block every feature.
 */
export function olderMembers(members: readonly Member[], format: number): readonly PeerFacts[] {
  return members.flatMap(({ facts }) => (facts !== null && (facts.format ?? 1) < format ? [facts] : []));
}

export function haveUpgraded(members: readonly Member[], format: number): boolean {
  return olderMembers(members, format).length === 0;
}

/** @param feature completes "an older agent, which ignores …" */
export function mustHaveUpgraded(members: readonly Member[], format: number, feature: string): void {
  const [older] = olderMembers(members, format);
  if (older === undefined) return;
  throw new PlatformError('conflict', `"${older.name}" runs an older agent, which ignores ${feature}`, {
    hint: 'Upgrade Kith on that host first: see `kith help upgrade`',
  });
}
