import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { hasPrivateEnding, publicDomain } from '../../ledger/https/private-names.ts';
import { linkServerName, linksOf } from '../../ledger/sites/links.ts';
import type { Link, Side } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';

/** More than two, because a live host may lack an uplink. */
const LANE_HOSTS = 4;

/** The entrance links that both clusters have accepted. */
export function entrancesOf(view: Pick<View, 'sites'>, side: Side): readonly Link[] {
  return linksOf(view).filter(
    (link) => link.purpose === 'entrance' && link.side === side && link.pin !== null,
  );
}

/** The server names of the links that other clusters dial. An ended link stays, so that its dialler learns of the end. */
export function dialledNames(view: Pick<View, 'sites'>): readonly string[] {
  return [...linksOf(view), ...(view.sites?.ended.values() ?? [])]
    .filter(({ dialler, side }) => dialler !== side)
    .map(({ id }) => linkServerName(id));
}

/** The names that an entrance forwards. One wildcard covers the links of all other sites. */
export function forwardedNames(view: Pick<View, 'domains' | 'https'>): readonly string[] {
  const domain = publicDomain(view);
  return [...view.domains.keys(), ...(domain === null ? [] : [`*.${domain}`]), linkServerName('*')]
    .filter((name) => !hasPrivateEnding(name))
    .sort();
}

/** The hosts that keep lanes. Each side of a split chooses some, which is harmless. */
export function laneHosts(peers: readonly PeerStatus[]): readonly PeerId[] {
  return peers
    .filter(({ verdict, facts }) => verdict === 'alive' && facts !== null)
    .map(({ peer }) => peer)
    .sort()
    .slice(0, LANE_HOSTS);
}
