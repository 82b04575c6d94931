import { networkInterfaces } from 'node:os';
import { isInNetwork } from '../../../src/lib/outside/ip-address.ts';
import { isLoopback } from '../../../src/place.ts';

/** Most tunnels, such as WireGuard's and Tailscale's, have no hardware address. */
const NO_MAC = '00:00:00:00:00:00';
/** Tunnels that imitate Ethernet: ZeroTier, OpenVPN, SoftEther, Hamachi and the kernel's own. */
const ETHERNET_TUNNEL = /^(zt|tap|vpn|ham|vxlan|gretap)/;

/** Whether the address is on this host, or in a network that it reaches by cable or Wi-Fi without a gateway. */
export function isOnLan(
  host: string,
  interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces(),
): boolean {
  if (isLoopback(host)) return true;
  return Object.entries(interfaces).some(([name, addresses = []]) =>
    addresses.some(
      ({ address, mac, cidr }) =>
        address === host ||
        (mac !== NO_MAC && !ETHERNET_TUNNEL.test(name) && isInNetwork(host, cidr ?? address)),
    ),
  );
}
