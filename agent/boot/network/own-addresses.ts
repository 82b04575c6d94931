import { networkInterfaces } from 'node:os';
import type { Logger } from 'pino';
import type { Reach } from '../../../src/facts.ts';
import { formatPlace, isEveryAddress, isLoopback, multiaddrOfPlace } from '../../../src/place.ts';
import { type Announced, announcedAddresses } from '../config/addresses.ts';
import { ROUTER_PORT_ABOVE } from '../config/advertise.ts';
import type { AgentConfig } from '../config/config.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';
import type { ListenPorts } from '../past.ts';
import type { Chores } from '../../lib/chores/chores.ts';

type Interfaces = ReturnType<typeof networkInterfaces>;

const LOOK_EVERY_MS = 1_000;
/** While all peers answer, no address that they use has gone. */
const REST_MS = 5_000;
/** Listing the interfaces takes milliseconds on a host with many containers. These files are cheaper to read. */
const ADDRESS_FILES = ['/proc/net/fib_trie', '/proc/net/if_inet6'];
/** The files do not show whether a cable is plugged in. */
const TRUSTED_LOOKS = 10;
/** Grace period for missing addresses. A brief cable or Wi-Fi outage hides them, but their connections survive. */
const HIDDEN_MS = 4_000;
/** A removed floating address stays on its interface for a moment. */
const LINGER_MS = 10_000;
const SELF: Announced = { host: '127.0.0.1', port: null };

/** Tracks this host's addresses as network interfaces appear, change and disappear. */
export class OwnAddresses {
  readonly #config: Pick<AgentConfig, 'host' | 'advertise'>;
  readonly #log: Logger;
  readonly #watchers: (() => void)[] = [];
  #announced: readonly Announced[];
  #names: readonly string[];
  /** When addresses went missing without a new one appearing (monotonic ms). */
  #hiddenSince: number | null = null;
  #floating: readonly string[] = [];
  /** Until when each floating address is left out (monotonic ms). */
  readonly #floatingUntil = new Map<string, number>();

  constructor(config: Pick<AgentConfig, 'host' | 'advertise'>, log: Logger) {
    this.#config = config;
    this.#log = log;
    const interfaces = networkInterfaces();
    this.#announced = announcedAddresses(config, interfaces);
    this.#names = namesOf(config, this.#announced, interfaces);
  }

  /** All hostnames and addresses that this host advertises or listens on. Returns the same array until they change. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** The cluster's floating addresses, whichever host holds them. Returns the same array until they change. */
  get floating(): readonly string[] {
    return this.#floating;
  }

  /** These addresses are never this host's own, even while it holds them. */
  setFloating(addresses: readonly string[], interfaces?: Interfaces, now = performance.now()): void {
    if (addresses.join() === this.#floating.join()) return;
    for (const address of this.#floating) this.#floatingUntil.set(address, now + LINGER_MS);
    for (const address of addresses) this.#floatingUntil.set(address, Infinity);
    this.#floating = addresses;
    // They need no grace period.
    if (this.#names.some((name) => addresses.includes(name))) this.#hiddenSince = -Infinity;
    this.look(interfaces, now);
  }

  /** The address shown to users. */
  get main(): string {
    return (this.#announced[0] ?? SELF).host;
  }

  /** Multiaddrs for other hosts. Falls back to loopback if there is no other address. */
  mesh(port: number): readonly string[] {
    const all = this.#announced.length === 0 ? [SELF] : this.#announced;
    return all.map((one) => multiaddrOfPlace({ host: one.host, port: one.port ?? port }));
  }

  /** The addresses as published in this peer's facts. */
  reach(ports: ListenPorts): Reach {
    const main = this.#announced[0] ?? SELF;
    const hosts = this.#announced.map(({ host }) => host);
    const routerAt = ({ port }: Announced): number =>
      port === null ? ports.proxy : port + ROUTER_PORT_ABOVE;
    const forwarded = this.#announced.flatMap((one) =>
      routerAt(one) === routerAt(main) ? [] : [[one.host, routerAt(one)] as const],
    );
    const at = (port: number): string => formatPlace({ host: main.host, port });
    // Loopback lets agents on one host find each other while the network is down. Other hosts ignore it.
    const loopback = isEveryAddress(this.#config.host) && this.#announced.length > 0 ? [SELF.host] : [];
    return {
      addrs: {
        mesh: [
          ...this.mesh(ports.mesh),
          ...loopback.map((host) => multiaddrOfPlace({ host, port: ports.mesh })),
        ],
        api: at(ports.api),
        http: at(ports.http),
        proxy: at(routerAt(main)),
      },
      hosts,
      ...(forwarded.length === 0 ? {} : { forwarded: Object.fromEntries(forwarded) }),
    };
  }

  onChange(watcher: () => void): void {
    this.#watchers.push(watcher);
  }

  /** Checks the interfaces for changes. @param now monotonic ms */
  look(all = networkInterfaces(), now = performance.now()): void {
    const isOwn = (address: string): boolean => (this.#floatingUntil.get(address) ?? -Infinity) < now;
    const interfaces = Object.fromEntries(
      Object.entries(all).map(([name, found]) => [name, found?.filter(({ address }) => isOwn(address))]),
    );
    const announced = announcedAddresses(this.#config, interfaces).filter(({ host }) => isOwn(host));
    const names = namesOf(this.#config, announced, interfaces);
    const isSame = JSON.stringify([announced, names]) === JSON.stringify([this.#announced, this.#names]);
    const hasNews = names.some((name) => !this.#names.includes(name));
    this.#hiddenSince = isSame || hasNews ? null : (this.#hiddenSince ?? now);
    if (isSame || (this.#hiddenSince !== null && now - this.#hiddenSince < HIDDEN_MS)) return;
    this.#hiddenSince = null;
    this.#announced = announced;
    this.#names = names;
    this.#log.info({ addresses: announced.map(({ host }) => host) }, 'addresses of this host changed');
    for (const watcher of this.#watchers) watcher();
  }

  /** @param missesPeer whether some member does not answer */
  repeat(chores: Chores, missesPeer: () => boolean): void {
    let seen = '';
    let listedAt = 0;
    const isOffline = (): boolean => isEveryAddress(this.#config.host) && this.#names.length === 0;
    const everyMs = (): number =>
      missesPeer() || this.#hiddenSince !== null || isOffline() ? LOOK_EVERY_MS : REST_MS;
    chores.keep({
      name: "follow this host's addresses",
      watch: () => [everyMs()],
      everyMs,
      retry: { firstMs: LOOK_EVERY_MS, maxMs: REST_MS },
      run: () => {
        const text = readAddresses();
        const isFresh = performance.now() - listedAt < TRUSTED_LOOKS * everyMs();
        if (text === seen && text !== '' && this.#hiddenSince === null && isFresh) return;
        this.look();
        [seen, listedAt] = [text, performance.now()];
      },
    });
  }
}

function readAddresses(): string {
  // IPv6 may be off, or /proc hidden.
  return ADDRESS_FILES.map(textOrEmpty).join('');
}

function namesOf(
  { host }: Pick<AgentConfig, 'host'>,
  announced: readonly Announced[],
  interfaces: Interfaces,
): readonly string[] {
  const own = announcedAddresses({ host, advertise: [] }, interfaces);
  return [...new Set([...announced, ...own].map((one) => one.host))].filter((name) => !isLoopback(name));
}
