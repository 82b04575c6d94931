/*
 * The commands of ip(8) for the three places where a floating address can be.
 *
 * - `macvlan`: on an interface of its own, whose MAC address is the same on every host. Neighbours' caches stay right
 *   when it moves, and so do port forwards that a home router ties to a MAC address.
 * - `plain`: on the host's interface, where frames with a second MAC address do not pass. Neighbours must believe the
 *   announcement.
 * - `parting`: on loopback, after a handover. Its open connections go on, but it no longer answers ARP or NDP.
 *
 * The host never picks it as the source of a connection: it has no route, IPv4 gives it a narrow scope, and IPv6 marks
 * it as deprecated.
 */
import { createHash } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { linksOn, type Interfaces } from '../../lib/network-helper/find-link.ts';
import { tryIp } from '../run.ts';
import type { Settings } from './borrowed-settings.ts';
import { solicit } from './solicit.ts';

export type Place = {
  readonly address: string;
  /** The host's interface on the address's network. */
  readonly link: string;
  readonly mode: 'macvlan' | 'plain' | 'parting';
};

/** The kernel removes an address that is not renewed, so a helper that hangs or is killed leaves none behind. */
export const LIFETIME_S = 5;
const LINK_NAME_LENGTH_MAX = 15;

/** Locally administered. Hosts of all versions must derive the same one. */
export function macOf(address: string): string {
  return `02:6b:${idOf(address).replaceAll(/(..)(?!$)/g, '$1:')}`;
}

/** `isInside` matches this name, so its address is never advertised. */
export function macvlanOf(address: string): string {
  return `kith${isIPv6(address) ? 6 : 4}-${idOf(address)}`;
}

/** Avahi would give the address out under the host's own name, but skips an interface that is not marked for multicast. */
export function createMacvlan({ address, link }: Place): string {
  return `link add ${macvlanOf(address)} link ${link} address ${macOf(address)} multicast off type macvlan mode bridge`;
}

/** These vanish with the interface. */
export function macvlanSettings({ address }: Place): Settings {
  const [v4, v6] = [`ipv4/conf/${macvlanOf(address)}`, `ipv6/conf/${macvlanOf(address)}`];
  const both = { [`${v4}/arp_ignore`]: '1' };
  return isIPv6(address)
    ? { ...both, [`${v6}/disable_ipv6`]: '0', [`${v6}/accept_ra`]: '0', ...announcesIpv6(macvlanOf(address)) }
    : { ...both, [`${v4}/arp_notify`]: '1', [`${v6}/disable_ipv6`]: '1' };
}

/** By default, Linux uses every IPv4 address of the host in ARP on every interface. Cable and Wi-Fi may share a network. */
export function hostSettings({ address, link, mode }: Place, interfaces: Interfaces): Settings {
  if (isIPv6(address) || mode === 'plain') return {};
  const names = [link, ...linksOn(address, interfaces).map((other) => other.link)];
  return Object.fromEntries(
    names.flatMap((name) => [
      [`ipv4/conf/${name}/arp_ignore`, '1'],
      [`ipv4/conf/${name}/arp_announce`, '2'],
    ]),
  );
}

/** With these, the kernel announces a new IPv6 address at once. The flag `nodad` would suppress the announcement. */
export function announcesIpv6(link: string): Settings {
  return { [`ipv6/conf/${link}/accept_dad`]: '0', [`ipv6/conf/${link}/ndisc_notify`]: '1' };
}

/** Adds the address, or extends its lifetime. */
export function put(place: Place, seconds = LIFETIME_S): string {
  const start = `address replace ${entryOf(place)} valid_lft ${seconds}`;
  if (isIPv6(place.address)) return `${start} preferred_lft 0 noprefixroute`;
  // On its own interface it must be the sender of ARP requests, which scope `host` would prevent.
  const scope = place.mode === 'macvlan' ? 'link' : 'host';
  // A label hides it from programs that ask for the interface's one address.
  const label = `${place.link}:kith`;
  const hasLabel = place.mode === 'plain' && label.length <= LINK_NAME_LENGTH_MAX;
  return `${start} preferred_lft ${seconds} scope ${scope}${hasLabel ? ` label ${label}` : ''}`;
}

export function remove(place: Place): string {
  return place.mode === 'macvlan' ? `link del ${macvlanOf(place.address)}` : `address del ${entryOf(place)}`;
}

/** Sends a gratuitous ARP request or an unsolicited neighbour advertisement. Plain IPv6 needs `announcesIpv6`. */
export async function announce(place: Place): Promise<void> {
  const { address, link, mode } = place;
  if (mode === 'macvlan') return tryIp(announceMacvlan(place));
  if (isIPv6(address)) return tryIp(remove(place), put(place));
  // The kernel asks for the address itself. For that moment, a second entry makes it the sender too.
  const sender = `${address}/31 dev ${link}`;
  const before = [`address replace ${sender} scope link noprefixroute valid_lft 1 preferred_lft 1`];
  const after = [`neigh del ${address} dev ${link}`, `address del ${sender}`];
  await solicit(link, [address], { before, after }).catch(() => tryIp(...after));
}

export function announceMacvlan({ address }: Place): string {
  return `link set ${macvlanOf(address)} address ${macOf(address)}`;
}

function entryOf({ address, link, mode }: Place): string {
  const device = { macvlan: macvlanOf(address), plain: link, parting: 'lo' }[mode];
  return `${address}/${isIPv6(address) ? 128 : 32} dev ${device}`;
}

function idOf(address: string): string {
  return createHash('sha256').update(address).digest('hex').slice(0, 8);
}
