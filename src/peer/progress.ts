/* What a peer has heard, and which peers it waits for. `agent/peer/neighbours.ts` does the waiting. */

import { isNewer } from '../hosts/deltas/delta.ts';
import type { PeerId } from '../ids.ts';
import { vectorOf, type Vector } from '../ledger/author-logs.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { countMissing } from './dynos/outdated-part.ts';
import { isOut } from './membership-part.ts';
import type { FactVersions } from './messages.ts';
import { peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';

/** The ops that a peer has, and the versions of the live peers' facts, including its own. */
export type Progress = { readonly vector: Vector; readonly facts: FactVersions };

export function progressOf(state: PeerState): Progress {
  const versions = peerStatusesIn(state).flatMap(({ peer, verdict, facts }) =>
    verdict === 'alive' && facts !== null ? [[peer, [facts.incarnation, facts.counter]] as const] : [],
  );
  return { vector: vectorOf(state.logs), facts: Object.fromEntries(versions) };
}

export function hasReached(state: PeerState, goal: Progress): boolean {
  return (
    countMissing(state, goal.vector) === 0 &&
    peerStatusesIn(state).every(({ peer, facts }) => {
      const version = goal.facts[peer];
      if (version === undefined || peer === state.self) return true;
      return facts !== null && !isNewer({ incarnation: version[0], counter: version[1] }, facts);
    })
  );
}

/** A linked peer that has only missed a probe still counts, because it is usually just busy. */
export function mayAnswer(state: PeerState, peer: PeerId): boolean {
  const verdict = verdictOf(state.membership, peer);
  return state.connected.has(peer) && (verdict === 'alive' || verdict === 'unreachable');
}

/**
 * Whether a starting peer has met every member that seems to be running.
 * @param missed the members that it has dialled in vain
 * @param heard the progress of the members that it has met, which names the peers that they see
 */
export function hasMetAll(
  state: PeerState,
  missed: ReadonlySet<PeerId>,
  heard: readonly Progress[],
): boolean {
  if (isOut(state)) return true;
  return peerStatusesIn(state).every(({ peer, verdict, facts }) => {
    if (verdict === 'alive') return facts !== null;
    if (state.connected.has(peer) || heard.some((each) => peer in each.facts)) return false;
    // A verdict counts only if we are connected to a peer.
    if (verdict !== 'unreachable' && state.connected.size > 0) return true;
    return missed.has(peer) || (state.addresses.get(peer) ?? []).length === 0;
  });
}
