/*
 * A relay hides the client from the dyno. Where the dyno is local, the kernel therefore forwards its packets (DNAT), which
 * never reach the router. The router keeps listening, so it takes over whenever a forward is missing. A port that admits
 * only some clients is forwarded only for those, and the router refuses the others.
 */
import type { PortRange } from '../../../ledger/published-ports/published-types.ts';
import { isInNetwork } from '../../../lib/outside/ip-address.ts';
import { isEveryAddress } from '../../../place.ts';
import type { PublishedRoute, RouteTable, RouteTarget } from '../table.ts';
import type { PublishedReport, RangeReport } from './report-types.ts';
import { isWildcard, type BoundSocket } from './socket-table.ts';

/**
 * Packets to these ports of `address` go to `to`, from `toFirst` on. Forwards that differ only there share the clients,
 * except that one to the host itself gets only those that earlier forwards to containers leave out.
 */
export type Forward = PortRange & {
  readonly address: string;
  readonly to: string;
  readonly toFirst: number;
  /** Limits the forward to clients in this network. */
  readonly from?: string | undefined;
};

/** Ports that the host's firewall must let in. A null address means all. */
export type Opening = PortRange & { readonly address: string | null };

export type ForwardWish = { readonly forwards: readonly Forward[]; readonly openings: readonly Opening[] };

/** Beyond this, the router relays. */
export const FORWARDS_MAX = 3_000;

export type HostNetwork = {
  /** Without loopback, link-local and floating addresses. `contains` tests for an address of the same network. */
  readonly addresses: readonly {
    readonly address: string;
    readonly cidr: string;
    readonly contains: (other: string) => boolean;
  }[];
  /** The host's listening sockets if dynos share its network, otherwise null. */
  readonly sockets: Readonly<Record<PortRange['protocol'], readonly BoundSocket[]>> | null;
};

type Routes = Pick<RouteTable, 'published' | 'floating' | 'sleepers'> & {
  /** The IPv4 networks that each port with `access` admits, by `rangeKey`. */
  readonly admitted?: Readonly<Record<string, readonly string[]>>;
};

/**
 * Forwards only ports that the router has opened, and so never one of another program. The exception is an app's own
 * address, which no other program is meant to serve.
 */
export function planForwards(routes: Routes, report: PublishedReport, host: HostNetwork): ForwardWish {
  const all = [...host.addresses.map(({ address }) => address), ...(routes.floating ?? [])];
  const forwards: Forward[] = [];
  const openings: Opening[] = [];
  for (const [key, route] of Object.entries(routes.published ?? {})) {
    const opened = report.ranges[key];
    if (opened?.count !== route.count) continue;
    const { protocol, first, count } = route;
    const served = all.filter((address) => isOpenAt(opened, address));
    const places = opened.open.some(isEveryAddress) ? [null] : served;
    openings.push(...places.map((address) => ({ protocol, first, count, address })));
    // Only the router can add the PROXY header, and tell the agent that an app must stay awake.
    const isDirect = !route.hasProxyProtocol && routes.sleepers?.includes(route.app) !== true;
    const dynos = isDirect ? route.up.filter(({ local }) => local) : [];
    for (const address of new Set([...served, ...route.addresses])) {
      const direct = dynos
        .flatMap((dyno) => toDyno(route, address, dyno, host))
        .flatMap((each) =>
          route.access === undefined ? each : onlyFrom(routes.admitted?.[key] ?? [], each),
        );
      forwards.push(...direct);
      // A forward to a container leaves out its neighbours, and the helper may be unable to set it.
      if (host.sockets !== null && direct.some(({ from }) => from === undefined)) continue;
      for (const { number, port } of opened.detours.filter((each) => each.address === address))
        forwards.push({ protocol, first: number, count: 1, address, to: address, toFirst: port });
    }
  }
  return { forwards: forwards.slice(0, FORWARDS_MAX), openings: openings.slice(0, FORWARDS_MAX) };
}

/** The helper takes only IPv4 networks, so the router relays IPv6. */
function onlyFrom(networks: readonly string[], forward: Forward): readonly Forward[] {
  const { address, from: own = '0.0.0.0/0' } = forward;
  if (address.includes(':')) return [];
  return networks.flatMap((network) => {
    const [wide, narrow] = bitsOf(network) < bitsOf(own) ? [network, own] : [own, network];
    return isInNetwork(narrow.replace(/\/.*/, ''), wide) ? { ...forward, from: narrow } : [];
  });
}

function bitsOf(network: string): number {
  return Number(network.split('/')[1]);
}

function isOpenAt({ open }: RangeReport, address: string): boolean {
  return (
    open.includes(address) || open.includes('::') || (open.includes('0.0.0.0') && !address.includes(':'))
  );
}

function toDyno(
  route: PublishedRoute,
  address: string,
  dyno: RouteTarget,
  host: HostNetwork,
): readonly Forward[] {
  const { protocol, first, count } = route;
  const forward = { protocol, first, count, address, toFirst: dyno.port };
  const isSix = address.includes(':');
  if (host.sockets === null) return isSix || dyno.host.includes(':') ? [] : [{ ...forward, to: dyno.host }];
  // A process that listens only on loopback needs the relay. One on `::` also gets IPv4.
  const reachable = host.sockets[protocol].filter(
    (socket) => isWildcard(socket) && (!isSix || socket.address.length === 16),
  );
  const ports = new Set(
    reachable.map(({ port }) => port).filter((port) => port >= dyno.port && port < dyno.port + count),
  );
  if (ports.size < count || (!isSix && dyno.host.includes(':'))) return [];
  if (protocol === 'tcp') return [{ ...forward, to: address }];
  // The process replies from the address that the kernel picks for the client. That is known only within a network in
  // which the host has one address, and with IPv6 the kernel may pick the floating one.
  const [own, second] = host.addresses.filter(({ contains }) => contains(address));
  return isSix || own === undefined || second !== undefined
    ? []
    : [{ ...forward, to: own.address, from: own.cidr }];
}
