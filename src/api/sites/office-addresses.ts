import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { linksOf } from '../../ledger/sites/links.ts';
import { ADDRESSES_MAX, isLinkAddress } from '../../ledger/sites/site-bodies.ts';
import type { View } from '../../ledger/view.ts';
import { formatPlace, parsePlace, type Place } from '../../place.ts';

/** Where a site may find this cluster, most likely first. */
export function officeAddresses(view: View, statuses: readonly PeerStatus[]): readonly string[] {
  const entrances = linksOf(view)
    .filter(
      ({ side, purpose, dialler }) => side === 'office' && purpose === 'entrance' && dialler === 'office',
    )
    .flatMap(({ addresses }) => addresses.flatMap((address) => parsePlace(address) ?? []))
    .map(({ host }) => ({ host, port: 443 }));
  const ofHosts = statuses
    .toSorted((a, b) => (a.peer < b.peer ? -1 : 1))
    .flatMap(({ facts }) => {
      const api = parsePlace(facts?.addrs.api ?? '');
      if (facts === null || api === null) return [];
      const ports = [api.port, ...facts.webPorts.filter((port) => port === view.webPorts?.https)];
      const hosts = [...new Set([api.host, ...facts.hosts])];
      return hosts
        .flatMap((host) => ports.map((port) => ({ host, port })))
        .map((place, rank) => ({ place, rank }));
    });
  // Every host gets its best address in before any gets a second one.
  const places: readonly Place[] = [
    ...entrances,
    ...ofHosts.sort((a, b) => a.rank - b.rank).map(({ place }) => place),
  ];
  return [...new Set(places.map(formatPlace))].filter(isLinkAddress).slice(0, ADDRESSES_MAX);
}
