import type { PeerId } from '../../ids.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { isPledged } from '../../ledger/volumes/roles.ts';
import { volumesById } from '../../data/live-copies/held-mirrors.ts';
import { votersOf } from '../../data/roles/ballot.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import { peersOf } from '../../data/roles/voting.ts';
import type { PeerState } from '../state.ts';
import { latestRoles } from './volume-terms.ts';

/** Whether a writer still counts on this closing peer's vote, and is able to give it up. */
export function isCountedOn(state: PeerState): boolean {
  const { self, closing } = state;
  // A slow host misses probes, and needs this wait most.
  const listens = (peer: PeerId): boolean =>
    state.connected.has(peer) && ['alive', 'unreachable'].includes(verdictOf(state.membership, peer));
  const bindsServer = (roles: Roles): boolean =>
    closing === 'shutdown' &&
    roles.isInSync &&
    peersOf(roles).includes(self) &&
    listens(roles.primary.peer) &&
    state.facts.get(roles.primary.peer)?.closing !== 'shutdown';
  const binds = (roles: Roles | undefined): boolean => {
    if (roles === undefined || !isPledged(roles) || !votersOf(roles).includes(self)) return false;
    return roles.primary.peer === self ? votersOf(roles).some(listens) : listens(roles.primary.peer);
  };
  return volumesById(state.fold.view.apps)
    .values()
    .some((volume) => {
      if (volume === null) return false;
      if (volume.roles !== undefined) return bindsServer(volume.roles);
      // A holder that has won must take the volume, or hand it back.
      if (volume.mirror?.roles?.primary.peer === self && listens(volume.place.peer)) return true;
      return binds(volume.mirror?.roles) || binds(latestRoles(state, volume));
    });
}
