import type { PeerId } from '../ids.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import type { PeerState } from './state.ts';

/** Collection asks about every blob, so searching the lists would take quadratic time. */
const sets = new WeakMap<readonly string[], ReadonlySet<string>>();

/** Live peers that report having the blob, in the same order on every peer. */
export function holdersIn(state: Pick<PeerState, 'facts' | 'membership'>, blob: string): readonly PeerId[] {
  return [...state.facts.values()]
    .filter((facts) => setOf(facts.blobs).has(blob))
    .map((facts) => facts.peer)
    .filter((peer) => verdictOf(state.membership, peer) === 'alive')
    .sort();
}

function setOf(blobs: readonly string[]): ReadonlySet<string> {
  const set = sets.get(blobs) ?? new Set(blobs);
  sets.set(blobs, set);
  return set;
}
