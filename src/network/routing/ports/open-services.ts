/*
 * An open app has names and ports as in a Docker network. This extends the path in src/peer/routes/group-routes.ts.
 *
 * - Each of its services has one more route, for `ANY_PORT`. The firewall sends all unlisted TCP ports to that route's
 *   listener, which asks the kernel for the port that the client dialled.
 * - UDP for all services arrives at one socket. Only a privileged process can ask where a flow was going, so the router
 *   asks a helper of the agent (agent/dynos/runtimes/docker/networks/flow-lookups.ts).
 * - Docker's DNS server at 127.0.0.11 has `NAME_SERVER` as its first upstream, which the firewall sends to the router.
 *
 * The router's part is in agent/network/router/ports/open/.
 */
import { ANY_PORT } from '../../../ledger/groups/group-types.ts';
import type { Protocol } from '../../../ledger/published-ports/published-types.ts';
import type { PortKey, ServiceKey } from './port-key.ts';
import type { ServiceRoute } from '../table.ts';

/** Within `SERVICE_NETWORK`. */
export const NAME_SERVER = '246.0.0.53';
/** The keys of the shared sockets in `PortReport.services`. */
export const OPEN_SOCKETS = { datagrams: 'udp', dnsOverUdp: 'dns/udp', dnsOverTcp: 'dns/tcp' } as const;

export function isForAnyPort(key: PortKey): key is ServiceKey {
  return key.tag === 'service' && key.name.endsWith(`/${ANY_PORT}`);
}

/** @param route the key of a route for `ANY_PORT` */
export function openPortKey(route: string, protocol: Protocol, port: number): ServiceKey {
  return { tag: 'service', name: `${route}:${port}/${protocol}` };
}

export function isForDatagrams(key: PortKey): boolean {
  return key.tag === 'service'
    ? key.name.endsWith('/udp')
    : key.tag === 'published' && key.protocol === 'udp';
}

/** Finds the route of a listed port, or derives that of an `openPortKey`. */
export function serviceRoute(
  services: Readonly<Record<string, ServiceRoute>>,
  name: string,
): ServiceRoute | undefined {
  if (Object.hasOwn(services, name)) return services[name];
  const [, base = '', digits] = /^(.+):([1-9]\d*)\/(?:tcp|udp)$/.exec(name) ?? [];
  const [route, port] = [services[base], Number(digits)];
  if (route?.port !== ANY_PORT || port > 65_535) return undefined;
  return { ...route, port, up: route.up.map((each) => (each.local ? { ...each, port } : each)) };
}
