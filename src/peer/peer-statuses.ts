import type { PeerId } from '../ids.ts';
import type { PeerStatus } from '../interfaces/local-peer.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { isRouterOn, isStalled } from '../hosts/membership/router-watch.ts';
import { OLDEST_FORMAT } from '../ledger/format.ts';
import type { PeerState } from './state.ts';

/** The ids of all members, this peer included. */
export function memberIdsIn(state: PeerState): readonly PeerId[] {
  return [...state.fold.view.members.values()]
    .filter((member) => member.state === 'member')
    .map((member) => member.peer);
}

/** All members, this peer included, with their latest facts. */
export function peerStatusesIn(state: PeerState): readonly PeerStatus[] {
  return [...state.fold.view.members.values()]
    .filter((member) => member.state === 'member')
    .map(({ peer, name }) => {
      if (peer === state.self) return { peer, verdict: 'alive', facts: { ...state.own, load: state.load } };
      const facts = state.facts.get(peer) ?? null;
      const verdict = verdictOf(state.membership, peer);
      const status = { peer, name, verdict, facts, ...(verdict !== 'alive' && signsOf(state, peer)) };
      const format = facts === null ? state.formats[peer] : undefined;
      return format === undefined ? status : { ...status, remembered: { peer, name, format } };
    });
}

function signsOf(
  { membership }: PeerState,
  peer: PeerId,
): Pick<PeerStatus, 'isRouterOn' | 'isStalled' | 'heardAt'> {
  const heardAt = membership.members.get(peer)?.heardAt ?? -Infinity;
  return {
    ...(heardAt > -Infinity && { heardAt }),
    ...(isRouterOn(membership, peer) && { isRouterOn: true }),
    ...(isStalled(membership, peer) && { isStalled: true }),
  };
}

/** Whether the member last announced a format before the previous one. Only at a site does such a member take part. */
export function isLongOutdated({ formats }: Pick<PeerState, 'formats'>, peer: PeerId): boolean {
  return (formats[peer] ?? OLDEST_FORMAT) < OLDEST_FORMAT;
}

/** Other members that are alive. */
export function livePeersIn(state: PeerState): readonly PeerId[] {
  return peerStatusesIn(state)
    .filter(({ verdict, peer }) => verdict === 'alive' && peer !== state.self)
    .map(({ peer }) => peer);
}
