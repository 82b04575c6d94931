import type { When } from '../../src/interfaces/when.ts';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { holdersIn } from '../../src/peer/holders.ts';
import { livePeersIn } from '../../src/peer/peer-statuses.ts';
import { placesIn } from '../../src/peer/places-in.ts';
import type { Surroundings } from '../hosts/blobs/shared-uplink.ts';
import type { PeerLoop } from './peer-loop.ts';

/** A host that has just started may reach a far peer before its neighbours. */
const LINK_MS = 5_000;

export function blobSurroundings(loop: PeerLoop, when: When): Surroundings {
  const isLinked = (): boolean =>
    (loop.state.nearness.fact ?? []).every(
      (peer) => verdictOf(loop.state.membership, peer) !== 'unreachable',
    );
  return {
    places: () => placesIn(loop.state),
    others: () => livePeersIn(loop.state),
    holders: (blob) => holdersIn(loop.state, blob),
    untilLinked: (signal) => when(isLinked, { withinMs: LINK_MS, signal }),
  };
}
