import { networkInterfaces } from 'node:os';
import type { PortAccess } from '../../../../src/ledger/published-ports/port-access.ts';
import { visitorOf, type Visitor } from '../../../../src/network/routing/gate/visitor.ts';
import type { Header } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';
import { isInside } from '../../../lib/inside-networks.ts';
import { eventTime } from '../io/event-time.ts';
import { Networks, NetworksWithoutDynos } from './networks.ts';
import { readProviderNetwork, type ProviderNetwork } from './provider-network.ts';

/** 100.64.0.0/10 is Tailscale's. */
const PRIVATE = new Networks(
  '127.0.0.0/8 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 169.254.0.0/16 100.64.0.0/10 ::1 fc00::/7 fe80::/10'.split(
    ' ',
  ),
);
const LOOPBACK = ['127.0.0.0/8', '::1'];
const LINK_LOCAL = 'fe80::/10';
const ON_HOST = new Networks(LOOPBACK);
const ON_LINK = new Networks([LINK_LOCAL]);
/** Providers change a home's IPv6 prefix. */
const OWN_NETWORKS_MS = 5_000;
const REMEMBERED_MAX = 4_096;

/** Tells where a request comes from. Replaced when the dynos' addresses or the trusted proxies change. */
export class Origins {
  readonly #dynoRanges: readonly string[];
  readonly #dynos: Networks;
  readonly #containers: Networks;
  /** Null if all private networks count as at home. */
  readonly #home: Networks | null;
  readonly #guessesHome: boolean;
  readonly #proxies: NetworksWithoutDynos;
  readonly #allowed = new WeakMap<readonly string[], NetworksWithoutDynos>();
  readonly #denied = new WeakMap<readonly string[], Readonly<Record<'all' | 'ipv4', Networks>>>();
  readonly #isHome = new Map<string, boolean>();
  #own: Networks | null = null;
  #provider: ProviderNetwork | null = null;
  #forgetsAt = 0;

  constructor(
    {
      dynoNetworks = [],
      dynoHosts = [],
      home,
      guessesHome = false,
    }: Pick<RouteTable, 'dynoNetworks' | 'dynoHosts' | 'home' | 'guessesHome'>,
    proxies: readonly string[],
  ) {
    // A container also has a link-local address, which the table cannot list.
    const linkLocal = dynoNetworks.length === 0 ? [] : [LINK_LOCAL];
    this.#dynoRanges = [...dynoNetworks, ...linkLocal, ...dynoHosts];
    this.#dynos = new Networks(this.#dynoRanges);
    this.#containers = new Networks(dynoNetworks);
    this.#home = home === undefined ? null : new Networks([...LOOPBACK, ...home]);
    this.#guessesHome = guessesHome;
    this.#proxies = new NetworksWithoutDynos(proxies, this.#dynoRanges);
  }

  visitorOf(headers: readonly Header[], address: string): Visitor {
    return visitorOf(headers, address, this.#proxies);
  }

  /** Whether a client at this address may use private names. Dynos may. */
  isHome(address: string): boolean {
    const now = eventTime();
    if (now >= this.#forgetsAt || this.#isHome.size >= REMEMBERED_MAX) this.#isHome.clear();
    if (now >= this.#forgetsAt) {
      this.#own = null;
      this.#provider = null;
      this.#forgetsAt = now + OWN_NETWORKS_MS;
    }
    let isHome = this.#isHome.get(address);
    if (isHome === undefined) {
      isHome =
        this.#containers.includes(address) ||
        (((this.#home ?? PRIVATE).includes(address) ||
          (this.#own ??= ownNetworks(this.#home === null)).includes(address)) &&
          !this.isProviders(address));
      this.#isHome.set(address, isHome);
    }
    return isHome;
  }

  /** Whether the host shares its networks with strangers, and this client is one of them or comes from the internet. */
  isStranger(address: string): boolean {
    if (this.#home === null && !this.#guessesHome) return false;
    return !this.isHome(address) && (this.#home !== null || this.isProviders(address));
  }

  /** Whether an app could take this address for one at home. */
  looksLocal(address: string): boolean {
    return PRIVATE.includes(address) || this.isHome(address);
  }

  /** Whether the visitor's address says nothing, because a tunnel or proxy inside the home has hidden the real one. */
  isHidden({ address, isForwarded }: Visitor): boolean {
    return isForwarded && (this.#home === null ? this.looksLocal(address) : this.isHome(address));
  }

  isDyno(address: string): boolean {
    return this.#dynos.includes(address);
  }

  /** @param deny an app's rule `deny`. Unlike in `allow`, a wide range includes dynos */
  denies(deny: readonly string[], address: string): boolean {
    let networks = this.#denied.get(deny);
    if (networks === undefined) {
      // For Node, `::/0` includes all of IPv4.
      networks = { all: new Networks(deny), ipv4: new Networks(deny.filter((each) => each.includes('.'))) };
      this.#denied.set(deny, networks);
    }
    return (address.includes(':') ? networks.all : networks.ipv4).includes(address);
  }

  /** Whether a published port admits a client. */
  admitsToPort({ allow, deny, isHomeOnly }: PortAccess, address: string): boolean {
    if (this.denies(deny, address) || (isHomeOnly && !this.isHome(address))) return false;
    return allow.every((list) => this.admits(list, { address, isForwarded: false }));
  }

  /** All networks on which `admitsToPort` depends, besides those of its rules. The kernel's forwards rely on this. */
  ranges(): readonly string[] {
    const own = (this.#own ??= ownNetworks(this.#home === null));
    const provider = this.#guessesHome ? (this.#provider ??= readProviderNetwork(localAddresses)).ranges : [];
    return [...(this.#home ?? PRIVATE).given, ...own.given, ...provider, ...this.#dynoRanges];
  }

  /** @param allow an app's rule `allow` */
  admits(allow: readonly string[], visitor: Visitor): boolean {
    if (this.isHidden(visitor)) return false;
    const { address } = visitor;
    let networks = this.#allowed.get(allow);
    if (networks === undefined)
      this.#allowed.set(allow, (networks = new NetworksWithoutDynos(allow, this.#dynoRanges)));
    if (networks.includes(address)) return true;
    // A neighbour at a provider has a link-local address too.
    if (ON_LINK.includes(address) && this.isStranger(address)) return false;
    if (this.isDyno(address)) return allow.includes('dynos') && !visitor.isForwarded;
    return allow.includes('home') && this.isHome(address);
  }

  /** Whether the client is a neighbour of a host that seems to be rented, and whose owner has named no home. */
  isProviders(address: string): boolean {
    if (!this.#guessesHome || ON_HOST.includes(address)) return false;
    return (this.#provider ??= readProviderNetwork(localAddresses)).includes(address);
  }
}

/**
 * This host's addresses, and the networks that belong to it.
 * @param withLinks true adds the IPv6 prefixes of its links, in which devices at home have public addresses. False adds
 * the networks of its containers, which no range of private addresses covers then
 */
function ownNetworks(withLinks: boolean): Networks {
  const ranges = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, family, cidr }) => {
      const isWhole = withLinks ? family === 'IPv6' : isInside(name) && !ON_LINK.includes(address);
      return isWhole ? (cidr ?? address) : address;
    }),
  );
  return new Networks(withLinks ? ranges : [...ranges, ...localAddresses()]);
}

/**
 * Node leaves out interfaces without a carrier, such as an unused `docker0`. But Docker masquerades the host's own
 * connections to a bridge's gateway, and the kernel may pick such an address for them.
 */
function localAddresses(): readonly string[] {
  return textOrEmpty('/proc/net/fib_trie').match(/[\d.]+(?=\s+\/32 host LOCAL)/g) ?? [];
}
