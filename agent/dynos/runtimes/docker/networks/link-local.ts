/*
 * Some servers listen only on IPv6, such as `uvicorn --host ::`. But a Docker network with IPv6 makes the whole host a
 * router. So in a network without it, each dyno gets only `::1` and a link-local address, which need no forwarding.
 */
import type { ContainerCreateOptions } from 'dockerode';
import { LABEL } from '../labels.ts';
import type { DynoNetwork } from './network.ts';

export const DISABLE_IPV6 = 'net.ipv6.conf.all.disable_ipv6';

export function withLinkLocal(
  holder: ContainerCreateOptions,
  { name, bridge, hasLinkLocal }: DynoNetwork,
): ContainerCreateOptions {
  const { NetworkMode, Sysctls } = holder.HostConfig ?? {};
  if (hasLinkLocal !== true || NetworkMode !== name || Sysctls?.[DISABLE_IPV6] !== undefined) return holder;
  // Since 28, the Engine adds the interface after it has applied `Sysctls`. Before 27, it ignores this option.
  const DriverOpts = { 'com.docker.network.endpoint.sysctls': 'net.ipv6.conf.IFNAME.disable_ipv6=0' };
  return {
    ...holder,
    Labels: { ...holder.Labels, [LABEL.linkLocalOn]: bridge },
    HostConfig: { ...holder.HostConfig, Sysctls: { ...Sysctls, [DISABLE_IPV6]: '0' } },
    NetworkingConfig: { EndpointsConfig: { [name]: { DriverOpts } } },
  };
}

/** The address that Linux derives from a MAC address (RFC 4291, appendix A), with the bridge as its zone. */
export function linkLocalAddress(mac: string, bridge: string): string {
  const [a = '', b, c, d, e, f] = mac.split(':');
  return `fe80::${(Number.parseInt(a, 16) ^ 2).toString(16)}${b}:${c}ff:fe${d}:${e}${f}%${bridge}`;
}
