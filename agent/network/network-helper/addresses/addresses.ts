import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../src/errors.ts';
import { findLink, isWireless } from '../../lib/network-helper/find-link.ts';
import type { RequestBody } from '../../lib/network-helper/requests.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import { ip, ipList, tryIp } from '../run.ts';
import { BorrowedSettings, type Settings } from './borrowed-settings.ts';
import { announce, announcesIpv6, hostSettings, macvlanOf, put, remove, type Place } from './commands.ts';
import { forgetFlows } from './forget-flows.ts';
import { readJournal, writeJournal } from './journal.ts';
import { loosenPathFilter, raiseMacvlan } from './macvlan.ts';
import { gatewaysOf, mustFindLink } from './neighbours.ts';
import { startPassingBack, stopPassingBack } from './pass-back.ts';
import { Renewer } from './renewer.ts';
import { RouterWatch } from './router-watch.ts';
import { isInNetwork } from '../../../../src/lib/outside/ip-address.ts';

const TICK_MS = 1_000;
/** Every second tick, or every tick while the router's answers are slow. Otherwise the address would expire. */
const RENEW_MS = 1_500;
/** Announcements can be lost, above all on Wi-Fi. Linux also ignores a change within a second of the last. */
const ANNOUNCE_AFTER_MS = [200, 1_100, 2_500, 5_000];
/** How long connections to the former holder keep working. */
const PARTING_S = 60;
/** A router that is stopping refuses connections, but finishes its requests for up to 5 s. */
const LAST_REQUESTS_S = 6;
/** The kernel announces a new IPv6 address from a work queue. */
const IPV6_ANNOUNCED_MS = 50;
/**
 * Before a planned handover, the address is on loopback for this long. The router opens its UDP ports there, so that the
 * first datagrams are not refused (agent/network/router/ports/published/published-ports.ts).
 */
const BIND_MS = 500;

type Entry = { place: Place; timers: NodeJS.Timeout[]; passesBack: boolean };

/** The floating addresses on this host. Changes run one after another. */
export class Addresses {
  readonly #entries = new Map<string, Entry>();
  readonly #settings: BorrowedSettings;
  readonly #onDropped: (held: readonly string[]) => void;
  readonly #renewer = new Renewer(() => this.#later(() => this.#repair()));
  readonly #inTurn = oneAtATime();
  readonly #router = new RouterWatch();
  #routerPort = 0;
  #isWatching = false;

  constructor(dir: string, onDropped: (held: readonly string[]) => void) {
    const { places, settings } = readJournal(dir);
    this.#onDropped = onDropped;
    this.#settings = new BorrowedSettings(settings, () =>
      writeJournal(dir, { places: this.#places, settings: this.#settings.originals }),
    );
    this.#later(async () => {
      for (const place of places) await Promise.all([tryIp(remove(place)), stopPassingBack(place.address)]);
      await Promise.all(places.map(({ address }) => forgetFlows(address)));
      this.#useSettings();
    });
  }

  get held(): readonly string[] {
    return this.#heldPlaces.map(({ address }) => address);
  }

  get isIdle(): boolean {
    return this.#entries.size === 0;
  }

  hold({ addresses, routerPort }: RequestBody<'hold'>): Promise<readonly string[]> {
    return this.#inTurn(async () => {
      this.#routerPort = routerPort;
      for (const place of this.#heldPlaces)
        if (!addresses.some(({ address }) => address === place.address)) await this.#part(place, PARTING_S);
      // All at once, so that many addresses delay neither each other nor the renewals.
      const taking = addresses
        .filter(({ address }, at) => addresses.findIndex((each) => each.address === address) === at)
        .filter(({ address }) => !this.held.includes(address))
        .map(({ address, formerHolder }) =>
          this.#take(address, formerHolder).catch(async (error: unknown) => {
            console.error(`Cannot hold ${address}. ${messageOf(error)}`);
            await this.#forget(address);
          }),
        );
      await Promise.all(taking);
      void this.#watch();
      return this.held;
    });
  }

  announce(address: string): null {
    const entry = this.#entries.get(address);
    if (entry !== undefined) this.#announceAfter(entry, [0, ...ANNOUNCE_AFTER_MS]);
    return null;
  }

  abandon(address: string): void {
    const places = (): readonly Place[] => this.#heldPlaces.filter((place) => place.address === address);
    this.#later(() => this.#drop(places(), 'the agent is away, and another host can take over'));
  }

  /** Removes all addresses and restores all settings. */
  close(): Promise<void> {
    return this.#inTurn(async () => {
      const places = this.#places;
      for (const { address } of places) await this.#forget(address);
      await Promise.all(places.map(({ address }) => forgetFlows(address)));
    });
  }

  get #places(): readonly Place[] {
    return [...this.#entries.values()].map(({ place }) => place);
  }

  get #heldPlaces(): readonly Place[] {
    return this.#places.filter(({ mode }) => mode !== 'parting');
  }

  async #take(address: string, formerHolder: readonly string[]): Promise<void> {
    const network = mustFindLink(address);
    const { link } = network;
    const [isServed, gateways] = await Promise.all([
      this.#router.answers(this.#routerPort),
      gatewaysOf(network),
    ]);
    if (!isServed) throw new Error('The router does not answer');
    if (gateways.some((gateway) => isInNetwork(address, gateway)))
      throw new Error("It is the network's gateway");
    const mode = isWireless(link) || !isPrivate(address) ? 'plain' : 'macvlan';
    const former = formerHolder.find((host) => host !== address && isInNetwork(host, network.cidr));
    if (former !== undefined) {
      await this.#part({ address, link, mode: 'parting' }, LAST_REQUESTS_S);
      await sleep(BIND_MS);
    }
    await this.#forget(address);
    const entry: Entry = { place: { address, link, mode }, timers: [], passesBack: former !== undefined };
    this.#entries.set(address, entry);
    this.#useSettings();
    if (former !== undefined) {
      await startPassingBack(entry.place, former);
      this.#after(entry, PARTING_S * 1_000, () => stopPassingBack(address));
    }
    if (mode === 'plain' || !(await raiseMacvlan(entry.place, network))) {
      entry.place = { address, link, mode: 'plain' };
      this.#useSettings();
      await ip(put(entry.place));
      await this.#announce(entry.place);
    }
    console.error(`Holding ${address} on ${link} (${entry.place.mode})`);
    this.#announceAfter(entry, ANNOUNCE_AFTER_MS);
  }

  /** Stops answering for the address, but serves its open connections for `seconds`. */
  async #part(place: Place, seconds: number): Promise<void> {
    const old = this.#entries.get(place.address);
    for (const timer of old?.timers ?? []) clearTimeout(timer);
    const entry: Entry = { place: { ...place, mode: 'parting' }, timers: [], passesBack: false };
    this.#entries.set(place.address, entry);
    this.#useSettings();
    await this.#renewer.finish();
    await tryIp(put(entry.place, seconds), ...(place.mode === 'parting' ? [] : [remove(place)]));
    if (old?.passesBack === true) await stopPassingBack(place.address);
    this.#after(entry, seconds * 1_000, async () => {
      await this.#forget(place.address);
      // Renewals of other addresses must not wait for this.
      void forgetFlows(place.address);
    });
  }

  async #forget(address: string): Promise<void> {
    const entry = this.#entries.get(address);
    if (entry === undefined) return;
    for (const timer of entry.timers) clearTimeout(timer);
    await this.#renewer.finish();
    await tryIp(remove(entry.place));
    if (entry.passesBack) await stopPassingBack(address);
    this.#entries.delete(address);
    this.#useSettings();
  }

  async #watch(): Promise<void> {
    if (this.#isWatching) return;
    this.#isWatching = true;
    let renewedAt = performance.now();
    while (!this.isIdle) {
      await sleep(TICK_MS);
      if (performance.now() - renewedAt >= RENEW_MS) {
        renewedAt = performance.now();
        this.#later(() => this.#renew());
      }
      if (await this.#router.answers(this.#routerPort)) continue;
      await this.#inTurn(() => this.#drop(this.#places, 'the router does not answer'));
      break;
    }
    this.#router.close();
    this.#isWatching = false;
    // A request may have added an address during the drop.
    if (this.held.length > 0) void this.#watch();
  }

  async #renew(): Promise<void> {
    const interfaces = networkInterfaces();
    const lost = this.#heldPlaces.filter(({ address, link }) => {
      const found = findLink(address, interfaces);
      return found.tag !== 'found' || found.link !== link;
    });
    await this.#drop(lost, 'its network is gone');
    if (this.held.length > 0) this.#renewer.send(this.#heldPlaces.map((place) => put(place)));
    for (const place of this.#heldPlaces) loosenPathFilter(place);
    // Another interface may have joined the network.
    if (!this.#settings.hasAll(this.#hostSettings(interfaces))) this.#useSettings();
  }

  /** A renewal restores an address that a network manager deleted, but fails if its interface was deleted. */
  async #repair(): Promise<void> {
    const names = (await ipList<{ readonly ifname: string }>('link', 'show')).map(({ ifname }) => ifname);
    const broken = this.#heldPlaces.filter(
      ({ address, link, mode }) => !names.includes(mode === 'macvlan' ? macvlanOf(address) : link),
    );
    await this.#drop(broken, 'its interface was deleted');
  }

  async #drop(places: readonly Place[], reason: string): Promise<void> {
    for (const place of places) await this.#part(place, LAST_REQUESTS_S);
    const dropped = places.filter(({ mode }) => mode !== 'parting').map(({ address }) => address);
    if (dropped.length === 0) return;
    console.error(`Dropped ${dropped.join(', ')}: ${reason}`);
    this.#onDropped(this.held);
  }

  #announceAfter(entry: Entry, delaysMs: readonly number[]): void {
    for (const ms of delaysMs) this.#after(entry, ms, () => this.#announce(entry.place));
  }

  async #announce(place: Place): Promise<void> {
    if (place.mode === 'parting') return;
    loosenPathFilter(place);
    if (place.mode === 'macvlan' || !isIPv6(place.address)) return announce(place);
    this.#useSettings(announcesIpv6(place.link));
    await announce(place);
    await sleep(IPV6_ANNOUNCED_MS);
    this.#useSettings();
  }

  #useSettings(more: Settings = {}): void {
    this.#settings.use({ ...this.#hostSettings(), ...more });
  }

  #hostSettings(interfaces = networkInterfaces()): Settings {
    return Object.assign({}, ...this.#places.map((place) => hostSettings(place, interfaces))) as Settings;
  }

  /** Runs `work` after `ms`, unless the entry has been replaced. */
  #after(entry: Entry, ms: number, work: () => Promise<void>): void {
    const timer = setTimeout(() => {
      entry.timers = entry.timers.filter((other) => other !== timer);
      this.#later(async () => (this.#entries.get(entry.place.address) === entry ? work() : undefined));
    }, ms);
    entry.timers.push(timer);
  }

  #later(work: () => Promise<void>): void {
    this.#inTurn(work).catch(console.error);
  }
}

/** Hosting providers treat an unknown MAC address as abuse, so public addresses never get one. */
function isPrivate(address: string): boolean {
  return ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'].some((cidr) =>
    isInNetwork(address, cidr),
  );
}
