import { existsSync } from 'node:fs';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { isInside } from '../../../lib/inside-networks.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

export type Interfaces = ReturnType<typeof networkInterfaces>;
export type FoundLink =
  | { readonly tag: 'found'; readonly link: string; /** The host's address there. */ readonly cidr: string }
  | { readonly tag: 'other-network' | 'reserved' };

/** VPNs have no MAC address, and no ARP. */
const NO_MAC = '00:00:00:00:00:00';

/** Finds the connected interface whose network contains `address`. Prefers a cable to Wi-Fi. */
export function findLink(address: string, interfaces: Interfaces = networkInterfaces()): FoundLink {
  const matches = linksOn(address, interfaces);
  if (matches.some(({ own }) => own.address === address || isEdge(own, address))) return { tag: 'reserved' };
  const best = matches.find(({ link }) => !isWireless(link)) ?? matches[0];
  return best === undefined
    ? { tag: 'other-network' }
    : { tag: 'found', link: best.link, cidr: best.own.cidr ?? '' };
}

/** All connected interfaces whose network contains `address`, each with the host's address there. */
export function linksOn(
  address: string,
  interfaces: Interfaces,
): readonly { readonly link: string; readonly own: NetworkInterfaceInfo }[] {
  return Object.entries(interfaces).flatMap(([label, list = []]) =>
    list
      .filter((own) => isNetwork(own) && !isInside(label) && isInNetwork(address, own.cidr ?? ''))
      .map((own) => ({ link: label.replace(/:.*/, ''), own })),
  );
}

/** Whether an interface has an address with a full-length prefix, as every floating address has. */
export function hasLoneAddress(): boolean {
  return Object.values(networkInterfaces()).some((list = []) =>
    list.some((own) => own.mac !== NO_MAC && own.cidr?.endsWith(own.family === 'IPv4' ? '/32' : '/128')),
  );
}

export function isWireless(link: string): boolean {
  return ['wireless', 'phy80211'].some((name) => existsSync(`/sys/class/net/${link}/${name}`));
}

/** A floating address has a full-length prefix, so it never counts as a network. */
function isNetwork({ internal, mac, cidr, family }: NetworkInterfaceInfo): boolean {
  if (internal || mac === NO_MAC || cidr === null) return false;
  return family === 'IPv4' ? !/\/3[12]$/.test(cidr) : !/^fe80:|\/128$/.test(cidr);
}

function isEdge({ family, netmask }: NetworkInterfaceInfo, address: string): boolean {
  if (family !== 'IPv4') return false;
  const hostBits = netmask.split('.').map((octet) => 255 - Number(octet));
  const host = address.split('.').map((octet, at) => Number(octet) & (hostBits[at] ?? 0));
  return host.every((octet) => octet === 0) || host.every((octet, at) => octet === hostBits[at]);
}
