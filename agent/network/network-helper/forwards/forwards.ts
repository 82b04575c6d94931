/*
 * Applies the agent's forwards for published ports (src/network/routing/published/forwards.ts). A rule that outlived its dyno would swallow
 * the port's traffic. So the rules have a lease in the kernel, which only the agent's repeated wish renews. It is long
 * enough for a restart of the agent, and needs neither agent nor helper to end.
 */
import { overlaps } from '../../../../src/ledger/published-ports/port-range.ts';
import type {
  Forward,
  ForwardWish,
  HostNetwork,
} from '../../../../src/network/routing/published/forwards.ts';
import { hostNetworks } from '../../lib/network-helper/host-networks.ts';
import { DOCKER_DROPS_FORWARDS, LEASE_SECONDS } from '../../lib/network-helper/requests.ts';
import { boundSockets } from '../../../lib/processes/bound-sockets.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import { failureOf, nft, run } from '../run.ts';
import { REWRITE_MS, setFilter } from './filter-rules.ts';
import { innerBridges, isDockerInNft } from './inner-bridges.ts';
import { leaseEnd, leaseRenewal, natRemoval, natRules, type PlacedForward } from './nat-rules.ts';
import { forgetStaleFlows } from './stale-flows.ts';

const NOTHING: ForwardWish = { forwards: [], openings: [] };

export class Forwards {
  readonly #table: string;
  readonly #chain: string;
  #wish = NOTHING;
  #active: readonly Forward[] = [];
  #problem: string | null = null;
  #writtenAt = -Infinity;
  /** Until then, the rules of a previous helper may be left. */
  #hasWritten = false;
  #lapse: NodeJS.Timeout | undefined;
  readonly #inTurn = oneAtATime();

  constructor(id: string) {
    this.#table = `kith_ports_${id}`;
    this.#chain = `KITH-PUB-${id}`;
  }

  get isIdle(): boolean {
    return isEmpty(this.#wish);
  }

  /** Returns why some forwards are missing, or null. */
  set(wish: ForwardWish): Promise<string | null> {
    return this.#inTurn(async () => {
      if (isEmpty(wish) && this.isIdle) {
        if (!this.#hasWritten) await this.#write(wish);
        return null;
      }
      this.#awaitLapse();
      const isSame = JSON.stringify(wish) === JSON.stringify(this.#wish);
      if (!isSame || performance.now() - this.#writtenAt > REWRITE_MS || !(await this.#renew()))
        await this.#write(wish);
      return this.#problem;
    });
  }

  /** Ends the lease. Open TCP connections continue. */
  close(): Promise<void> {
    return this.#inTurn(() => this.#endLease());
  }

  async #renew(): Promise<boolean> {
    return (
      this.#active.length === 0 || (await failureOf(nft(leaseRenewal(this.#table, LEASE_SECONDS)))) === null
    );
  }

  async #write(wish: ForwardWish): Promise<void> {
    const networks = hostNetworks();
    const bridges = wish.forwards.some(({ address, to }) => to !== address) ? await innerBridges() : [];
    const placed = wish.forwards.flatMap((forward) => place(forward, networks, bridges));
    const watched = [...this.#active, ...wish.forwards, ...wish.openings];
    const hasUdp = placed.some(({ protocol }) => protocol === 'udp');
    const noConntrack = hasUdp ? await failureOf(run('conntrack', ['--version'])) : null;
    // An open connection needs its rule in the filter until the former dyno has exited.
    const allowed = { ...wish, forwards: isEmpty(wish) ? [] : unique([...placed, ...this.#active]) };
    const noFilter = await failureOf(setFilter('iptables', this.#chain, allowed));
    // The host may lack IPv6.
    await failureOf(setFilter('ip6tables', this.#chain, allowed));
    const noBridge =
      noFilter ?? (bridges.length > 0 && (await isDockerInNft()) ? DOCKER_DROPS_FORWARDS : null);
    const usable = placed.filter(
      ({ protocol, bridge }) =>
        (protocol === 'tcp' || noConntrack === null) && (bridge === null || noBridge === null),
    );
    const noNat = await failureOf(
      nft(isEmpty(wish) ? natRemoval(this.#table) : natRules(this.#table, usable, LEASE_SECONDS)),
    );
    this.#wish = wish;
    this.#hasWritten = true;
    this.#active = noNat === null ? usable : [];
    this.#writtenAt = performance.now();
    this.#problem = noNat ?? (usable.length < placed.length ? (noConntrack ?? noBridge) : null);
    await failureOf(forgetStaleFlows(watched, this.#active));
  }

  async #endLease(): Promise<void> {
    const former = this.#active;
    this.#active = [];
    this.#writtenAt = -Infinity;
    if (former.length === 0) return;
    await failureOf(nft(leaseEnd(this.#table)));
    await failureOf(forgetStaleFlows(former, []));
  }

  /** Without its agent, the firewall stays open for as long as the router listens. */
  #awaitLapse(): void {
    clearTimeout(this.#lapse);
    const timer = setTimeout(() => {
      void this.#inTurn(async () => {
        if (this.#lapse !== timer || this.isIdle) return;
        await this.#endLease();
        if (await isAnyBound(this.#wish)) this.#awaitLapse();
        else await this.#write(NOTHING);
      });
    }, LEASE_SECONDS * 1_000);
    this.#lapse = timer;
  }
}

type Networks = HostNetwork['addresses'];

/** Drops a forward that leads neither to this host nor into one of its bridges, as when a bridge has just gone. */
function place(forward: Forward, networks: Networks, bridges: Networks): readonly PlacedForward[] {
  if (forward.to === forward.address || networks.some(({ address }) => address === forward.to))
    return [{ ...forward, bridge: null }];
  const bridge = bridges.find(({ contains }) => contains(forward.to))?.cidr;
  return bridge === undefined ? [] : [{ ...forward, bridge }];
}

async function isAnyBound({ openings }: ForwardWish): Promise<boolean> {
  for (const protocol of ['tcp', 'udp'] as const)
    for (const { port } of await boundSockets(protocol))
      if (openings.some((range) => overlaps(range, { protocol, first: port, count: 1 }))) return true;
  return false;
}

function unique(forwards: readonly Forward[]): readonly Forward[] {
  return [...new Map(forwards.map((each) => [JSON.stringify(each), each])).values()];
}

function isEmpty({ forwards, openings }: ForwardWish): boolean {
  return forwards.length + openings.length === 0;
}
