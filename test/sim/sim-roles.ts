import { dequal } from 'dequal';
import type { Command } from '../../src/ledger/command.ts';
import type { Roles } from '../../src/ledger/volumes/roles-types.ts';
import { replicatedIn, rolesWorldOf, type Replicated } from '../../src/peer/roles-world.ts';
import { freshVotes, type Votes } from '../../src/roles/ballot.ts';
import {
  restoreRoles,
  type RolesEffect,
  type RolesEvent,
  type RolesState,
} from '../../src/roles/roles-state.ts';
import { stepRoles } from '../../src/roles/step-roles.ts';
import type { SimPeer } from './sim-peer.ts';
import type { SimServers } from './sim-servers.ts';
import type { Sim } from './sim.ts';

const LOOK_MS = 150;

type Keeper = { readonly id: string; state: RolesState; isStoring: boolean; readonly inbox: RolesEvent[] };

/** Mirrors `agent/replicas/` for one volume. Throws if two different roles are chosen as the same version. */
export class SimRoles {
  /** The chance that a message is lost, and also that it is late or doubled. */
  loss = 0;
  /** The peer whose votes cannot be stored. */
  full: SimPeer | null = null;
  readonly #sim: Sim;
  readonly #servers: SimServers;
  readonly #keepers = new Map<SimPeer, Keeper>();
  readonly #chosen = new Map<string, Roles>();
  #made = 0;

  constructor(sim: Sim, servers: SimServers) {
    this.#sim = sim;
    this.#servers = servers;
    for (const peer of sim.peers) sim.clock.after(sim.random.between(0, LOOK_MS), () => this.#look(peer));
  }

  dispatch(peer: SimPeer, event: RolesEvent): void {
    this.#keeperOf(peer)?.inbox.push(event);
    this.#work(peer);
  }

  #look(peer: SimPeer): void {
    const { clock } = this.#sim;
    const state = clock.now < peer.stalledUntil ? undefined : this.#keeperOf(peer)?.state;
    const { dyno = null, order = null } = state?.fact ? state.server : {};
    if (dyno !== null)
      this.dispatch(peer, { tag: 'observed', dyno, order, observation: this.#servers.step(dyno, order) });
    else if (state !== undefined) this.dispatch(peer, { tag: 'tick' });
    clock.after(LOOK_MS, () => this.#look(peer));
  }

  #keeperOf(peer: SimPeer): Keeper | undefined {
    const found = volumeAt(peer);
    const id = `${peer.run} ${found?.base}`;
    const known = this.#keepers.get(peer);
    if (known?.id === id) return known;
    this.#keepers.delete(peer);
    const dyno = known?.state.server.dyno;
    if (dyno != null) peer.dispatch({ tag: 'dyno', dyno, event: { tag: 'replica', fact: null } });
    if (found === undefined) return undefined;
    const { published, now } = this.#world(peer, found);
    const votes =
      (peer.disk.records.get(`votes ${found.base}`) as Votes | undefined) ?? freshVotes(published);
    this.#keepers.set(peer, { id, state: restoreRoles(votes, now), isStoring: false, inbox: [] });
    return this.#keepers.get(peer);
  }

  #world(peer: SimPeer, found: Replicated): ReturnType<typeof rolesWorldOf> {
    const newCopy = (): string => String((this.#made += 1)).padStart(16, 'a');
    return rolesWorldOf(peer.state, found, { now: peer.now().mono, canPersist: peer !== this.full, newCopy });
  }

  #work(peer: SimPeer): void {
    const { clock, random } = this.#sim;
    const [keeper, found] = [this.#keeperOf(peer), volumeAt(peer)];
    const event =
      keeper?.isStoring === false && clock.now >= peer.stalledUntil ? keeper.inbox.shift() : undefined;
    if (keeper === undefined || found === undefined || event === undefined) return;
    const before = keeper.state;
    const { state, effects } = stepRoles(before, event, this.#world(peer, found));
    const finish = (): void => {
      if (this.#keeperOf(peer) !== keeper) return;
      if (state.votes !== before.votes) this.#check(found.base, state.votes.roles);
      Object.assign(keeper, { state, isStoring: false });
      for (const effect of effects) this.#perform(peer, found, effect);
      const { dyno } = state.server;
      if (dyno !== null && (state.fact !== before.fact || dyno !== before.server.dyno))
        peer.dispatch({ tag: 'dyno', dyno, event: { tag: 'replica', fact: state.fact } });
      this.#work(peer);
    };
    if (state.votes === before.votes || peer === this.full) return finish();
    keeper.isStoring = true;
    // The agent may die before the write, or between the write and its effects.
    clock.after(random.between(0, peer.diskDelayMs), () => {
      if (this.#keeperOf(peer) === keeper) peer.disk.write([], { [`votes ${found.base}`]: state.votes });
      clock.after(random.between(0, peer.diskDelayMs), finish);
    });
  }

  #check(base: string, roles: Roles): void {
    const key = `${base} ${roles.term} ${roles.founder} ${roles.version}`;
    if (!dequal(this.#chosen.get(key) ?? roles, roles))
      throw new Error(`Version ${roles.version} was chosen twice`);
    this.#chosen.set(key, roles);
  }

  #perform(peer: SimPeer, { app, volume, base }: Replicated, effect: RolesEffect): void {
    const { clock, random, network, peers } = this.#sim;
    const ref = { app: app.id, volume: volume.id };
    if (effect.tag === 'publish')
      return this.#ask(peer, { type: 'volume.roles', ...ref, base, roles: effect.roles });
    if (effect.tag === 'end') return this.#ask(peer, { type: 'volume.endRoles', ...ref, by: peer.peer });
    const to = peers.find((each) => each.peer === effect.to);
    if (to === undefined || !network.carries(peer.peer, to.peer)) return;
    const deliver = (): void => {
      if (volumeAt(to)?.base === base)
        this.dispatch(to, { tag: 'message', from: peer.peer, message: effect.message });
    };
    if (!random.chance(this.loss)) clock.after(random.between(1, 20), deliver);
    if (random.chance(this.loss)) clock.after(random.between(1, 15_000), deliver);
  }

  #ask(peer: SimPeer, command: Command): void {
    const id = `roles ${(this.#made += 1)}`;
    peer.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
  }
}

function volumeAt(peer: SimPeer): Replicated | undefined {
  return peer.isRunning() ? replicatedIn(peer.state.fold.view.apps)[0] : undefined;
}
