/*
 * The addresses from which a provider's other customers reach a rented server. A VPN, a second network card and
 * containers have other interfaces, so they are not among them. Nor is a private range that the uplink has no part in:
 * IPsec and a cloud's own VPN bring the owner's networks in over the uplink.
 */
import { networkInterfaces } from 'node:os';
import {
  CARRIER_NAT,
  defaultRoute,
  judgePlace,
  readPlaceFacts,
  readRoutes,
  type Route,
} from '../../../../outside/host-place.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

export type ProviderNetwork = {
  readonly includes: (address: string) => boolean;
  /** The networks on which `includes` depends. */
  readonly ranges: readonly string[];
};

type OwnAddress = { readonly link: string; readonly address: string; readonly cidr: string | null };

/** A provider divides such a range among its racks and customers, and routes between them. */
const PRIVATE_RANGES = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'];
const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10'];

/**
 * Includes nothing on a host at home.
 * @param readLocal lists the host's addresses that Node leaves out
 */
export function readProviderNetwork(readLocal: () => readonly string[]): ProviderNetwork {
  const routes = readRoutes();
  if (judgePlace(readPlaceFacts(routes)).tag === 'home') return { includes: () => false, ranges: [] };
  const own = Object.entries(networkInterfaces()).flatMap(([label, all = []]) =>
    all.map(({ address, cidr }) => ({ link: label.replace(/:.*/, ''), address, cidr })),
  );
  return providerNetwork(routes, [
    ...own,
    ...readLocal().map((address) => ({ link: '', address, cidr: null })),
  ]);
}

export function providerNetwork(routes: readonly Route[], own: readonly OwnAddress[]): ProviderNetwork {
  const uplink = defaultRoute(routes)?.link;
  const hasPartIn = (range: string, isUplink: boolean): boolean =>
    own.some(
      ({ link, address }) => link !== '' && (link === uplink) === isUplink && isInNetwork(address, range),
    );
  const known = [...own.flatMap(({ link, cidr }) => (cidr === null ? [] : { link, to: cidr })), ...routes]
    // A VPN that takes all traffic has routes for the two halves of the internet.
    .filter(({ to }) => bitsOf(to) > 1)
    .toSorted((a, b) => bitsOf(b.to) - bitsOf(a.to));
  const wide = [
    ...PRIVATE_RANGES.filter((range) => hasPartIn(range, true)),
    // Tailscale uses this range, and keeps its routes in another table.
    ...(hasPartIn(CARRIER_NAT, false) ? [] : [CARRIER_NAT]),
  ];
  return {
    ranges: [...own.map(({ address }) => address), ...LINK_LOCAL, ...known.map(({ to }) => to), ...wide],
    includes: (address) => {
      const isIn = (range: string): boolean => isInNetwork(address, range);
      if (own.some((each) => isIn(each.address))) return false;
      if (LINK_LOCAL.some(isIn)) return true;
      const route = known.find(({ to }) => isIn(to));
      return route === undefined ? wide.some(isIn) : route.link === uplink;
    },
  };
}

function bitsOf(range: string): number {
  return Number(range.split('/')[1]);
}
