import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import type { RouterPort } from '../../src/interfaces/runtime.ts';
import { DASHBOARD_NAME, LOCAL_SUFFIX } from '../../src/lib/names/local-name.ts';
import { isEveryAddress, isLoopback } from '../../src/place.ts';
import type { RangeReport } from '../../src/network/routing/published/report-types.ts';
import type { RouteTable } from '../../src/network/routing/table.ts';

/**
 * No name server answers for these inside a container. All other domains are left to DNS, because they may lead to a
 * proxy in front of the router.
 */
const SUFFIXES_WITHOUT_DNS = ['localhost', 'local'];

/** The address that the setting `host` stands for. It may be a name. */
export async function listenAddress(host: string): Promise<string> {
  return isIP(host) === 0 ? (await lookup(host)).address : host;
}

/** The ports on which the router serves clients. Its port for other routers is not one of them. */
export function routerPorts(
  host: string,
  router: Pick<RouterHandle, 'httpPort' | 'httpsPort' | 'webPorts' | 'published'>,
): readonly RouterPort[] {
  const ports = [router.httpPort, router.httpsPort, ...router.webPorts.listening].filter(
    (port) => port !== null,
  );
  return [
    ...[...new Set(ports)].map((port): RouterPort => ({ host, protocol: 'tcp', port })),
    ...Object.values(router.published?.ranges ?? {}).flatMap((range) => publishedPorts(host, range)),
  ];
}

/** An address on which another program has one of the ports stays closed. */
function publishedPorts(host: string, { protocol, first, count, open, failures }: RangeReport): RouterPort[] {
  // UDP has a socket for each address. One rule covers them all, and need not change with the addresses.
  const hosts = isEveryAddress(host) && open.length > 0 && failures.length === 0 ? [host] : open;
  return hosts.map((each) => ({ host: each, protocol, port: first, lastPort: first + count - 1 }));
}

/** Where containers find a router that listens on `host`. Null if they cannot reach it. */
export function routerAddress(host: string, gateway: string): string | null {
  if (isLoopback(host)) return null;
  return isEveryAddress(host) ? gateway : host;
}

/** The hostnames of apps and the dashboard that a container can learn only from its /etc/hosts. */
export function namesWithoutDns({
  names,
  suffixes,
}: Pick<RouteTable, 'names' | 'suffixes'>): readonly string[] {
  const apps = SUFFIXES_WITHOUT_DNS.filter((suffix) => suffixes.includes(suffix)).flatMap((suffix) =>
    Object.keys(names).map((name) => `${name}.${suffix}`),
  );
  return suffixes.includes(LOCAL_SUFFIX) ? [...apps, DASHBOARD_NAME] : apps;
}
