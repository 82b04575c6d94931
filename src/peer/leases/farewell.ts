import type { PeerId } from '../../ids.ts';
import { FORMAT_WITH_PLEDGES } from '../../ledger/format.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { isPledged } from '../../ledger/volumes/roles.ts';
import { volumesById } from '../../mirrors/held-mirrors.ts';
import { votersOf } from '../../roles/ballot.ts';
import { isOlderThan } from '../older-agents.ts';
import { livePeersIn } from '../peer-statuses.ts';
import type { PeerState } from '../state.ts';
import { latestRoles } from './volume-terms.ts';

/** Whether a writer still counts on this closing peer's vote, and is able to give it up. */
export function isCountedOn(state: PeerState): boolean {
  const { self, closing } = state;
  const live = new Set(livePeersIn(state));
  const listens = (peer: PeerId): boolean => live.has(peer) && !isOlderThan(state, peer, FORMAT_WITH_PLEDGES);
  const binds = (roles: Roles | undefined): boolean => {
    if (roles === undefined || !isPledged(roles) || !votersOf(roles).includes(self)) return false;
    return roles.primary.peer === self ? votersOf(roles).some(listens) : listens(roles.primary.peer);
  };
  return volumesById(state.fold.view.apps)
    .values()
    .some((volume) => {
      if (volume === null) return false;
      if (closing === 'shutdown' && volume.roles?.witness === self) return listens(volume.roles.primary.peer);
      // A holder that has won must take the volume, or hand it back.
      if (volume.mirror?.roles?.primary.peer === self && listens(volume.place.peer)) return true;
      return binds(volume.mirror?.roles) || binds(latestRoles(state, volume));
    });
}
