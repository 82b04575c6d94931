import type { PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import { verdictOf } from '../membership/membership.ts';
import type { PeerState } from './state.ts';

/** All members, this peer included, with their latest facts. */
export function peerStatusesIn(state: PeerState): readonly PeerStatus[] {
  return [...state.fold.view.members.values()]
    .filter((member) => member.state === 'member')
    .map(({ peer, name }) =>
      peer === state.self
        ? { peer, verdict: 'alive', facts: { ...state.own, load: state.load } }
        : { peer, name, verdict: verdictOf(state.membership, peer), facts: state.facts.get(peer) ?? null },
    );
}

/** Other members that are alive. */
export function livePeersIn(state: PeerState): readonly PeerId[] {
  return peerStatusesIn(state)
    .filter(({ verdict, peer }) => verdict === 'alive' && peer !== state.self)
    .map(({ peer }) => peer);
}
