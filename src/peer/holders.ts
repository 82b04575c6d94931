import type { PeerId } from '../ids.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { remembered } from '../lib/collections/remembered.ts';
import type { PeerState } from './state.ts';

/** Collection asks about every blob, so searching the lists would take quadratic time. */
const setOf = remembered((blobs: readonly string[]): ReadonlySet<string> => new Set(blobs));

/** Live peers that report having the blob, in the same order on every peer. */
export function holdersIn(state: Pick<PeerState, 'facts' | 'membership'>, blob: string): readonly PeerId[] {
  return [...state.facts.values()]
    .filter((facts) => setOf(facts.blobs).has(blob))
    .map((facts) => facts.peer)
    .filter((peer) => verdictOf(state.membership, peer) === 'alive')
    .sort();
}
