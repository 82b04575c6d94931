/*
 * Two shops may use the same IPv4 range, and then each needs a holder of the address.
 *
 * A relay or a long round trip between two peers only suggests that they are on different networks. The proof is that
 * one holds the address while it is silent at the other (`lookout.ts`). As long as any peer reports that, peers ignore
 * the claims of distant ones. A holder keeps listening, and lets go if the address answers elsewhere on its network.
 */
import type { PeerFacts } from '../../facts.ts';
import { areNear, type Places } from '../../hosts/nearness/places.ts';
import { factOn, holderOf } from './holders.ts';

/** VRRP, CARP and HSRP give gateways on different networks the same MAC address. */
const VIRTUAL_MAC = /^00:00:(5e|0c):/;

/** Whether the two peers might be on different networks that both contain the address. */
export function areDistant(places: Places, address: string, a: PeerFacts, b: PeerFacts): boolean {
  // An IPv6 holder cannot always hear a second one.
  if (address.includes(':')) return false;
  // Wi-Fi with client isolation needs a relay and passes no ARP between hosts, but it is one network.
  const gateway = factOn(a, address)?.gateway;
  if (gateway !== undefined && gateway === factOn(b, address)?.gateway && !VIRTUAL_MAC.test(gateway))
    return false;
  const isRelayed = a.relayed?.[b.peer] !== undefined || b.relayed?.[a.peer] !== undefined;
  return isRelayed || !areNear(places, a.peer, b.peer);
}

/** Whether the address is known to exist on several networks. */
export function isDivided(peers: readonly PeerFacts[], address: string): boolean {
  return peers.some((facts) => factOn(facts, address)?.isApart === true);
}

/** Groups the live peers around each network's holder. Peers that are distant from all holders are left out. */
export function peersByNetwork(
  places: Places,
  address: string,
  live: readonly PeerFacts[],
): readonly (readonly PeerFacts[])[] {
  if (!isDivided(live, address)) return [live];
  const networks: (readonly PeerFacts[])[] = [];
  for (let rest = live; ;) {
    const id = holderOf(rest, address);
    const holder = rest.find(({ peer }) => peer === id);
    if (holder === undefined) return networks.length === 0 ? [live] : networks;
    const network = rest.filter((facts) => facts === holder || !areDistant(places, address, holder, facts));
    networks.push(network);
    rest = rest.filter((facts) => !network.includes(facts));
  }
}
