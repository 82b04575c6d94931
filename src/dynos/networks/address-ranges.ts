import { ipBytes } from '../../lib/outside/ip-address.ts';

/** An IPv4 route of the host, from any table. `range` is a CIDR, and `via` is its gateway. */
export type HostRoute = {
  readonly range: string;
  readonly device: string;
  readonly via?: string;
  readonly mtu?: number;
};

/** An entry of Docker's `default-address-pools`: `base` is divided into ranges with a prefix of `size` bits. */
export type AddressPool = { readonly base: string; readonly size: number };

export type RangeSight = {
  readonly routes: readonly HostRoute[];
  /** The network's own bridge. Its routes can outlive the network. */
  readonly bridge: string;
  /** Ranges and addresses that are in use without a route: Docker's other networks, and name servers. */
  readonly taken: readonly string[];
  /** The owner's pools. Empty if there are none. */
  readonly pools: readonly AddressPool[];
  /** The range that the network had before it was lost. */
  readonly former: string | null;
};

type Span = { readonly first: number; readonly end: number };

/** A wider route stands for the internet, such as a VPN's 0.0.0.0/1. */
const ADDRESSES_MAX = 2 ** 24;
/**
 * Best first. Many programs trust a proxy only in 172.16.0.0/12, and Docker's own order starts at 172.18.0.0. The last
 * ones avoid the low numbers that home routers and offices prefer.
 */
const POOLS: readonly AddressPool[] = [
  ...[16, 20, 22].flatMap((size) =>
    ['172.18.0.0/15', '172.20.0.0/14', '172.24.0.0/13'].map((base) => ({ base, size })),
  ),
  { base: '172.16.0.0/16', size: 20 },
  { base: '10.208.0.0/12', size: 16 },
  { base: '192.168.192.0/18', size: 20 },
  { base: '10.0.0.0/8', size: 20 },
];

/** The range for a new network. Null if none is free. */
export function chooseRange({ routes, bridge, taken, pools, former }: RangeSight): string | null {
  const used = [...foreignRoutes(routes, bridge).map(({ range }) => range), ...taken].map(spanOf);
  if (former !== null) {
    const span = spanOf(former);
    const isAllowed = pools.length === 0 || pools.some(({ base }) => overlaps(spanOf(base), span));
    if (isAllowed && !used.some((each) => overlaps(each, span))) return former;
  }
  for (const pool of pools.length > 0 ? pools : POOLS) {
    const free = firstFree(pool, used);
    if (free !== null) return free;
  }
  return null;
}

/** The routes that lead elsewhere for some address of the network. */
export function overlappingRoutes(
  range: string,
  bridge: string,
  routes: readonly HostRoute[],
): readonly HostRoute[] {
  return foreignRoutes(routes, bridge).filter((route) => rangesOverlap(route.range, range));
}

/** Each is a CIDR or an address. Anything but IPv4 overlaps nothing. */
export function rangesOverlap(a: string, b: string): boolean {
  return overlaps(spanOf(a), spanOf(b));
}

/** The first address, which Docker gives to the bridge. */
export function gatewayOf(range: string): string {
  return addressOf(spanOf(range).first + 1);
}

function foreignRoutes(routes: readonly HostRoute[], bridge: string): readonly HostRoute[] {
  return routes.filter(({ range, device }) => {
    const { first, end } = spanOf(range);
    return device !== bridge && end - first <= ADDRESSES_MAX;
  });
}

function firstFree({ base, size }: AddressPool, used: readonly Span[]): string | null {
  const pool = spanOf(base);
  const step = 2 ** Math.max(0, 32 - size);
  for (let first = pool.first; first + step <= pool.end;) {
    const span = { first, end: first + step };
    const obstacle = used.find((each) => overlaps(each, span));
    if (obstacle === undefined) return `${addressOf(first)}/${size}`;
    first = Math.ceil(obstacle.end / step) * step;
  }
  return null;
}

function overlaps(a: Span, b: Span): boolean {
  return Math.max(a.first, b.first) < Math.min(a.end, b.end);
}

function spanOf(range: string): Span {
  const [address = '', bits = '32'] = range.split('/');
  const bytes = ipBytes(address);
  if (bytes?.length !== 4 || !/^\d+$/.test(bits)) return { first: 0, end: 0 };
  const size = 2 ** (32 - Number(bits));
  const value = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
  const first = value - (value % size);
  return { first, end: first + size };
}

function addressOf(value: number): string {
  return [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join('.');
}
