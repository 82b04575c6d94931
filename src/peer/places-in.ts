import { ONE_PLACE, placesOf, type Places } from '../hosts/nearness/places.ts';
import { livePeersIn, peerStatusesIn } from './peer-statuses.ts';
import type { PeerState } from './state.ts';
import type { AppId, PeerId } from '../ids.ts';
import { bestFirst } from '../hosts/nearness/best-first.ts';
import { nearApp } from '../hosts/nearness/near-app.ts';

/** The places that this peer knows of. */
export function placesIn(state: PeerState): Places {
  for (const { near } of state.facts.values()) if (near !== undefined) return placesOf(peerStatusesIn(state));
  return ONE_PLACE;
}

/** The other live peers, those near the app first. */
export function livePeersNear(state: PeerState, app?: AppId): readonly PeerId[] {
  const live = livePeersIn(state);
  const { places, bound, running } = nearApp(peerStatusesIn(state), app && state.fold.view.apps.get(app));
  return places.size === 0
    ? live
    : bestFirst(
        live.map((peer) => ({ peer })),
        [bound, running],
      );
}
