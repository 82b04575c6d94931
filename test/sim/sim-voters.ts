import { dequal } from 'dequal';
import type { Command } from '../../src/ledger/command.ts';
import type { Roles } from '../../src/ledger/volumes/roles-types.ts';
import { freshVotes, type Votes } from '../../src/data/roles/ballot.ts';
import type { VoterEffect, VoterEvent, VoterState, VoterWorld } from '../../src/data/roles/voting.ts';
import type { Step } from '../../src/step.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';

type Keeper<State, Event> = {
  readonly id: string;
  state: State;
  isStoring: boolean;
  readonly inbox: Event[];
};

/** Stands in for `agent/data/lib/roles/` for one volume. Throws if two different roles are chosen as the same version. */
export abstract class SimVoters<State extends VoterState, Event, World extends VoterWorld, Effect> {
  /** The chance that a message is lost, and also that it is late or doubled. */
  loss = 0;
  /** The peer whose votes cannot be stored. */
  full: SimPeer | null = null;
  /** A voter's disk went back in time, so it may vote twice. */
  hasForgotten = false;
  protected readonly sim: Sim;
  readonly #name: string;
  readonly #keepers = new Map<SimPeer, Keeper<State, Event | VoterEvent>>();
  readonly #chosen = new Map<string, Roles>();
  #made = 0;

  /** @param name one hex digit */
  constructor(sim: Sim, name: string) {
    this.sim = sim;
    this.#name = name;
  }

  /** Undefined while the peer keeps no votes. */
  protected abstract baseAt(peer: SimPeer): string | undefined;
  protected abstract world(peer: SimPeer, shell: Pick<VoterWorld, 'now' | 'canPersist' | 'newCopy'>): World;
  protected abstract restore(votes: Votes, now: number): State;
  protected abstract step(state: State, event: Event | VoterEvent, world: World): Step<State, Effect>;
  protected abstract perform(peer: SimPeer, effect: Effect): void;
  protected beforeStore?(peer: SimPeer, before: State, next: State): void;
  protected afterStore?(peer: SimPeer, state: State): void;
  /** `state` is null when the keeper ends. */
  protected follow?(peer: SimPeer, before: State, state: State | null): void;

  dispatch(peer: SimPeer, event: Event | VoterEvent): void {
    this.#keeperOf(peer)?.inbox.push(event);
    this.#work(peer);
  }

  stateAt(peer: SimPeer): State | undefined {
    return this.#keeperOf(peer)?.state;
  }

  protected send(peer: SimPeer, { to: id, message }: VoterEffect & { tag: 'send' }): void {
    const { clock, random, network, peers } = this.sim;
    const base = this.baseAt(peer);
    const to = peers.find((each) => each.peer === id);
    if (to === undefined || !network.carries(peer.peer, to.peer)) return;
    const deliver = (): void => {
      if (this.baseAt(to) === base) this.dispatch(to, { tag: 'message', from: peer.peer, message });
    };
    if (!random.chance(this.loss)) clock.after(random.between(1, 20), deliver);
    if (random.chance(this.loss)) clock.after(random.between(1, 15_000), deliver);
  }

  ask(peer: SimPeer, command: Command): void {
    const id = `roles ${this.#name} ${(this.#made += 1)}`;
    peer.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
  }

  newCopy(): string {
    return String((this.#made += 1)).padStart(16, this.#name);
  }

  #keeperOf(peer: SimPeer): Keeper<State, Event | VoterEvent> | undefined {
    const base = this.baseAt(peer);
    const id = `${peer.run} ${base}`;
    const known = this.#keepers.get(peer);
    if (known?.id === id) return known;
    this.#keepers.delete(peer);
    if (known !== undefined) this.follow?.(peer, known.state, null);
    if (base === undefined) return undefined;
    const { published, now } = this.#world(peer);
    const votes =
      (peer.disk.records.get(`votes ${this.#name} ${base}`) as Votes | undefined) ?? freshVotes(published);
    this.#keepers.set(peer, { id, state: this.restore(votes, now), isStoring: false, inbox: [] });
    return this.#keepers.get(peer);
  }

  #world(peer: SimPeer): World {
    return this.world(peer, {
      now: peer.now().mono,
      canPersist: peer !== this.full && peer.trouble === null,
      newCopy: () => this.newCopy(),
    });
  }

  #work(peer: SimPeer): void {
    const { clock, random } = this.sim;
    const [keeper, base] = [this.#keeperOf(peer), this.baseAt(peer)];
    const event = keeper?.isStoring === false && !peer.isStalled ? keeper.inbox.shift() : undefined;
    if (keeper === undefined || event === undefined) return;
    const before = keeper.state;
    const { state, effects } = this.step(before, event, this.#world(peer));
    const finish = (): void => {
      if (this.#keeperOf(peer) !== keeper) return;
      if (peer.isStalled) return clock.after(100, finish);
      if (state.votes !== before.votes) this.#check(`${base}`, state.votes.roles);
      Object.assign(keeper, { state, isStoring: false });
      this.afterStore?.(peer, state);
      for (const effect of effects) if (this.baseAt(peer) === base) this.perform(peer, effect);
      this.follow?.(peer, before, state);
      this.#work(peer);
    };
    if (state.votes === before.votes || peer === this.full || peer.trouble !== null) return finish();
    keeper.isStoring = true;
    this.beforeStore?.(peer, before, state);
    // The agent may die before the write, or between the write and its effects.
    clock.after(random.between(0, peer.diskDelayMs), () => {
      if (this.#keeperOf(peer) === keeper)
        peer.disk.write([], { [`votes ${this.#name} ${base}`]: state.votes });
      clock.after(random.between(0, peer.diskDelayMs), finish);
    });
  }

  #check(base: string, learned: Roles): void {
    // The ledger adds a lapse to roles that are already chosen.
    const roles = { ...learned, lapsedVersion: 0 };
    const key = `${base} ${roles.term} ${roles.founder} ${roles.version}`;
    if (!this.hasForgotten && !dequal(this.#chosen.get(key) ?? roles, roles))
      throw new Error(`Version ${roles.version} was chosen twice`);
    this.#chosen.set(key, roles);
  }
}
