import type { ClockQueue } from './clock-queue.ts';
import { CALM, type Network } from './network.ts';
import type { Random } from './random.ts';
import type { SimPeer } from './sim-peer.ts';
import { freeAddress, HOST_STRIKES } from './strikes-hosts.ts';
import { MEMBER_STRIKES } from './strikes-members.ts';
import { NETWORK_STRIKES } from './strikes-network.ts';

/** The parts of the simulation that a fault can affect. */
export type World = {
  readonly clock: ClockQueue;
  readonly random: Random;
  readonly network: Network;
  /** All hosts, including those that have not joined yet. */
  readonly peers: readonly SimPeer[];
  /** Schedules a callback, which is skipped if fault injection has ended by then. */
  readonly later: (ms: number, run: () => void) => void;
};

/** Injects one kind of fault at one host. */
export type Strike = (peer: SimPeer, world: World) => void;

const STRIKES = { ...HOST_STRIKES, ...NETWORK_STRIKES, ...MEMBER_STRIKES } as const;

export type FaultKind = keyof typeof STRIKES;

const KINDS = Object.keys(STRIKES) as FaultKind[];

/**
 * Injects random faults. Each seed selects a few kinds and their frequency. This is swarm testing: runs with different
 * subsets of faults find more bugs than runs with a little of everything.
 */
export class Faults {
  readonly kinds: readonly FaultKind[];
  readonly #world: World;
  #isOver = false;

  constructor(world: Omit<World, 'later'>, kinds?: readonly FaultKind[]) {
    const later = (ms: number, run: () => void): void => world.clock.after(ms, () => this.#isOver || run());
    this.#world = { ...world, later };
    this.kinds = kinds ?? KINDS.filter(() => world.random.chance(0.2));
    // Skew the clock from the start, to check that ops written with a wrong time do no harm later.
    const first = world.random.pick(world.peers);
    if (first !== undefined && this.kinds.includes('clock-hour-off'))
      STRIKES['clock-hour-off'](first, this.#world);
  }

  run(everyMs: number): void {
    const { clock, random } = this.#world;
    if (this.#isOver || this.kinds.length === 0) return;
    clock.after(random.between(everyMs * 0.2, everyMs * 1.8), () => {
      if (this.#isOver) return;
      const kind = random.pick(this.kinds);
      if (kind !== undefined) this.#strike(kind);
      this.run(everyMs);
    });
  }

  /** Ends all faults and starts every host. The cluster must then recover without help. */
  end(): void {
    const { network, peers } = this.#world;
    this.#isOver = true;
    network.healAll();
    Object.assign(network.faults, CALM);
    for (const peer of peers) {
      Object.assign(peer.runtime.faults, {
        crashChance: 0,
        bootFailChance: 0,
        slowFetchMs: 0,
        failsFetches: false,
      });
      peer.runtime.comeBack();
      peer.diskDelayMs = 1;
      peer.thaw();
      if (peer.standing === 'stranger') continue;
      if (peer.address === null) peer.moveTo(freeAddress(this.#world));
      if (peer.hasLeft) peer.crash('host-down');
      peer.start();
      peer.dispatch({ tag: 'draining', on: false, lasts: true });
    }
  }

  #strike(kind: FaultKind): void {
    const { random, peers } = this.#world;
    const peer = random.pick(peers.filter(({ standing }) => standing === 'member'));
    if (peer !== undefined) STRIKES[kind](peer, this.#world);
  }
}
