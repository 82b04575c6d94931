import type { networkInterfaces } from 'node:os';
import { isOn, type Link } from '../../../src/peer/local-wish.ts';
import { closedKind } from '../../../src/lib/outside/address-kind.ts';
import { isLoopback } from '../../../src/place.ts';
import { isInside } from '../../lib/inside-networks.ts';

/** Tunnels, such as WireGuard's and Tailscale's, have no hardware address and carry no multicast. */
const NO_MAC = '00:00:00:00:00:00';

/** A link with what its sockets need. `scope` is the interface's index, which changes if it is created again. */
export type OpenLink = Link & { readonly ipv4: string | null; readonly scope: number | null };

/**
 * The interfaces on which to answer. A network without private addresses is a provider's, whose other customers should
 * not learn the apps' names.
 * @param own the addresses that the agent listens on, without floating and temporary ones
 */
export function findLinks(
  interfaces: ReturnType<typeof networkInterfaces>,
  own: readonly string[],
): readonly OpenLink[] {
  const links: OpenLink[] = [];
  for (const [name, all = []] of Object.entries(interfaces)) {
    const usable = all.filter(
      ({ address, mac, cidr }) =>
        own.includes(address) && !isLoopback(address) && mac !== NO_MAC && cidr?.endsWith('/32') === false,
    );
    const isPrivate = usable.some(({ address }) =>
      ['private', 'link-local'].includes(closedKind(address) ?? ''),
    );
    // Cable and Wi-Fi may lead to the same network.
    const isKnown = usable.some(({ address }) => links.some((link) => isOn(link, address)));
    if (isInside(name) || !isPrivate || isKnown) continue;
    links.push({
      name,
      networks: usable.flatMap(({ cidr }) => cidr ?? []),
      ipv4: usable.find(({ family }) => family === 'IPv4')?.address ?? null,
      scope: all.find(({ scopeid = 0 }) => scopeid > 0)?.scopeid ?? null,
    });
  }
  return links;
}
