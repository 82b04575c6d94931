import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { nearTo, type Preference } from './best-first.ts';
import { ONE_PLACE, placesOf, type Places } from './places.ts';

/** Preferences for hosts near an app. */
export type NearApp = {
  readonly places: Places;
  /** Near its volumes and pins, which stay where they are. */
  readonly bound: Preference;
  /** Near its dynos, which may move at any time. */
  readonly running: Preference;
};

export const ANYWHERE: NearApp = { places: ONE_PLACE, bound: () => 0, running: () => 0 };

/** @param peers all members */
export function nearApp(peers: readonly PeerStatus[], app: App | undefined): NearApp {
  const places = placesOf(peers);
  if (places.size === 0 || app === undefined) return { ...ANYWHERE, places };
  const bound = [...app.volumes.values().map(writerOf), ...app.pins.values().map(({ peer }) => peer)];
  const running = peers.flatMap(({ peer, verdict, facts }) =>
    verdict === 'alive' && facts !== null && dynosByApp(facts).has(app.id) ? peer : [],
  );
  return { places, bound: nearTo(places, bound), running: nearTo(places, running) };
}
