import type { Obstacle } from '../../src/network/floating/obstacles.ts';
import type { SeatEvent } from '../../src/network/floating/seat.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { ClockQueue } from './clock-queue.ts';
import type { Network } from './network.ts';
import type { SimPeer } from './sim-peer.ts';

/** As on a real host: how long silence takes to establish, and how long the helper takes. */
const SILENCE_MS = 300;
const HELPER_MS = 40;
const SURVEY_EVERY_MS = 2_000;

type Parts = {
  readonly clock: ClockQueue;
  readonly network: Network;
  readonly hosts: () => readonly SimPeer[];
};

/** The floating addresses on a host's interface. Like the router, they outlive the agent. */
export class SimAddresses {
  held: readonly string[] = [];
  /** When the host last announced each address, and when it last stopped having one, in virtual ms. */
  readonly announcedAt = new Map<string, number>();
  readonly lostAt = new Map<string, number>();
  /** How often the host has taken an address. */
  takes = 0;
  /** The start of the addresses on this host's network. */
  site = '10.0.';
  /** Tells apart networks that have the same range. */
  lan = 0;
  /** Whether cuts are firewall rules, which ARP passes. */
  hearsThroughCuts = false;
  fault: Obstacle | null = null;
  /** The helper accepts the request, but cannot add addresses. */
  isFailing = false;
  /** Addresses of other devices on this host's network. */
  strangers: readonly string[] = [];
  readonly #host: SimPeer;
  readonly #parts: Parts;
  #surveyedRun = -1;

  constructor(host: SimPeer, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  /** Call after each step. */
  follow(): void {
    const { seats } = this.#host.state.floating;
    if (seats.size === 0 || this.#surveyedRun === this.#host.run) return;
    this.#surveyedRun = this.#host.run;
    const survey = (): void => {
      for (const address of this.#host.state.floating.seats.keys())
        this.#report(address, { tag: 'surveyed', obstacle: this.#obstacle(address) });
      this.#after(SURVEY_EVERY_MS, survey);
    };
    this.#after(HELPER_MS, survey);
  }

  perform(effect: PeerEffect & { tag: 'holdAddresses' | 'address' }): void {
    if (effect.tag === 'holdAddresses') return this.#after(HELPER_MS, () => this.#hold(effect.addresses));
    const { address } = effect;
    if (effect.action === 'announce') return this.#after(HELPER_MS, () => this.#announce(address));
    const wasAnswered = this.#isAnswered(address);
    this.#after(wasAnswered ? HELPER_MS : SILENCE_MS, () => {
      const isAnswered = wasAnswered || this.#isAnswered(address);
      this.#report(address, { tag: 'checked', obstacle: this.#obstacle(address), isAnswered });
    });
  }

  /** The helper drops all addresses, because the router or the link has failed. */
  drop(): void {
    const lost = this.held;
    this.#set([]);
    for (const address of lost) this.#report(address, { tag: 'held', isHeld: false });
  }

  /** The host or all its processes have died. */
  vanish(): void {
    this.#set([]);
  }

  #hold(addresses: readonly string[]): void {
    this.#set(addresses.filter((address) => !this.isFailing && this.#obstacle(address) !== 'other-network'));
    for (const address of addresses)
      this.#report(address, { tag: 'held', isHeld: this.held.includes(address) });
  }

  #set(held: readonly string[]): void {
    const before = this.held;
    this.held = held;
    for (const address of before)
      if (!held.includes(address)) this.lostAt.set(address, this.#parts.clock.now);
    for (const address of held.filter((each) => !before.includes(each))) {
      this.takes += 1;
      this.#announce(address);
    }
  }

  #announce(address: string): void {
    if (this.held.includes(address)) this.announcedAt.set(address, this.#parts.clock.now);
  }

  #obstacle(address: string): Obstacle | null {
    if (this.#host.address === null || !address.startsWith(this.site)) return 'other-network';
    return this.#parts.network.offline.has(this.#host.peer) ? 'cut-off' : this.fault;
  }

  #isAnswered(address: string): boolean {
    const { network, hosts } = this.#parts;
    const self = this.#host.peer;
    const answers = ({ peer, floating, address: own }: SimPeer): boolean =>
      peer !== self &&
      own !== null &&
      floating.held.includes(address) &&
      floating.lan === this.lan &&
      (this.hearsThroughCuts || (!network.isCut(self, peer) && !network.isCut(peer, self)));
    return this.strangers.includes(address) || hosts().some(answers);
  }

  #report(address: string, event: SeatEvent): void {
    this.#host.dispatch({ tag: 'floating', address, event });
  }

  #after(ms: number, run: () => void): void {
    const { run: started } = this.#host;
    this.#parts.clock.after(ms, () => {
      if (this.#host.run === started) run();
    });
  }
}

/** Once the faults are over, each address has exactly one holder. It is a member, and all members know it. */
export function misheld(hosts: readonly SimPeer[]): readonly string[] {
  const members = hosts.filter(({ standing }) => standing === 'member');
  const addresses = [...(members[0]?.state.fold.view.addresses.keys() ?? [])];
  return addresses.flatMap((address) => {
    const holders = hosts.filter(({ floating }) => floating.held.includes(address));
    const [holder] = holders;
    if (holder?.standing !== 'member' || holders.length > 1)
      return [`${address} is held by ${holders.map(({ name }) => name).join(' and ') || 'no host'}`];
    return members.flatMap(({ name, state }) => {
      const claims = [state.own, ...state.facts.values()].filter(
        (facts) => facts.floating?.[address]?.term !== undefined,
      );
      return claims.length === 1 && claims[0]?.peer === holder.peer
        ? []
        : [`${name} is wrong about ${address}`];
    });
  });
}
