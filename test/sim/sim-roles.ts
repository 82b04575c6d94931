import { replicatedIn, rolesWorldOf, type Replicated } from '../../src/peer/roles-world.ts';
import { restoreRoles } from '../../src/data/roles/roles-state.ts';
import type { RolesEffect, RolesEvent, RolesState, RolesWorld } from '../../src/data/roles/roles-state.ts';
import { stepRoles } from '../../src/data/roles/step-roles.ts';
import type { SimPeer } from './sim-peer.ts';
import type { SimServers } from './sim-servers.ts';
import { SimVoters } from './sim-voters.ts';
import type { Sim } from './sim.ts';

const LOOK_MS = 150;

/** Stands in for `agent/data/replicas/` for one volume. */
export class SimRoles extends SimVoters<RolesState, RolesEvent, RolesWorld, RolesEffect> {
  protected readonly restore = restoreRoles;
  protected readonly step = stepRoles;
  readonly #servers: SimServers;

  constructor(sim: Sim, servers: SimServers) {
    super(sim, 'a');
    this.#servers = servers;
    for (const peer of sim.peers) sim.clock.after(sim.random.between(0, LOOK_MS), () => this.#look(peer));
  }

  #look(peer: SimPeer): void {
    const { clock } = this.sim;
    const state = clock.now < peer.stalledUntil ? undefined : this.stateAt(peer);
    const { dyno = null, order = null } = state?.fact ? state.server : {};
    if (dyno !== null)
      this.dispatch(peer, { tag: 'observed', dyno, order, observation: this.#servers.step(dyno, order) });
    else if (state !== undefined) this.dispatch(peer, { tag: 'tick' });
    clock.after(LOOK_MS, () => this.#look(peer));
  }

  protected baseAt(peer: SimPeer): string | undefined {
    return volumeAt(peer)?.base;
  }

  protected world(peer: SimPeer, shell: Parameters<typeof rolesWorldOf>[2]): RolesWorld {
    return rolesWorldOf(peer.state, volumeAt(peer) as Replicated, shell);
  }

  protected override follow(peer: SimPeer, before: RolesState, state: RolesState | null): void {
    const { dyno } = (state ?? before).server;
    if (dyno !== null && (state?.fact !== before.fact || dyno !== before.server.dyno))
      peer.dispatch({ tag: 'dyno', dyno, event: { tag: 'replica', fact: state?.fact ?? null } });
  }

  protected perform(peer: SimPeer, effect: RolesEffect): void {
    const { app, volume, base } = volumeAt(peer) as Replicated;
    const ref = { app: app.id, volume: volume.id };
    if (effect.tag === 'send') this.send(peer, effect);
    else if (effect.tag === 'publish')
      this.ask(peer, { type: 'volume.roles', ...ref, base, roles: effect.roles });
    else this.ask(peer, { type: 'volume.endRoles', ...ref, by: peer.peer });
  }
}

function volumeAt(peer: SimPeer): Replicated | undefined {
  return peer.isRunning() ? replicatedIn(peer.state.fold.view.apps)[0] : undefined;
}
