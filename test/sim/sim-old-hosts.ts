import { verdictOf } from '../../src/hosts/membership/membership.ts';
import type { DynoId, PeerId, VolumeId } from '../../src/ids.ts';
import type { SignsOfLife, Stop, StopOutcome } from '../../src/interfaces/old-hosts.ts';
import {
  isInScope,
  type StopAnswer,
  type StopOrder,
  type StopScope,
  MEET_MS,
  secondWriters,
} from '../../src/network/routing/stop-request.ts';
import {
  boundBy,
  hasEnded,
  hostsToMeet,
  planMeeting,
  residentsOf,
  writtenBy,
  type SenderReport,
  rivalsOf,
} from '../../src/peer/leases/stop-orders.ts';
import { isOut } from '../../src/peer/membership-part.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';

/** Stands in for `agent/peer/old-hosts.ts` and `agent/network/router/stops/`. */
export class SimOldHosts {
  /** A part of the protocol that a test takes out. */
  without: 'stop' | 'binding' | 'meeting' | null = null;
  readonly #sim: Sim;
  readonly #takeovers = new Set<{ readonly by: SimPeer; readonly run: number; readonly of: SimPeer }>();
  readonly #exited = new Set<string>();
  readonly #dismissed = new Set<string>();
  #made = 0;

  constructor(sim: Sim) {
    this.#sim = sim;
    for (const peer of sim.peers) {
      const look = (): void => {
        if (isAwake(peer)) this.#doChores(peer);
        if (this.without !== 'meeting') this.#meetAsRouter(peer);
        sim.clock.after(MEET_MS, look);
      };
      sim.clock.after(sim.random.between(0, MEET_MS), look);
    }
  }

  host(id: PeerId): SimPeer {
    return this.#sim.peers.find(({ peer }) => peer === id) as SimPeer;
  }

  routersMeet(a: SimPeer, b: SimPeer): boolean {
    const { network } = this.#sim;
    const areOn = [a, b].every(({ hostState }) => hostState === 'running' || hostState === 'agent-down');
    return areOn && !network.isCut(a.peer, b.peer) && !network.isCut(b.peer, a.peer);
  }

  agentsMeet(a: SimPeer, b: SimPeer): boolean {
    const { network } = this.#sim;
    return (
      isAwake(a) &&
      isAwake(b) &&
      (a === b || (network.carries(a.peer, b.peer) && network.carries(b.peer, a.peer)))
    );
  }

  look(by: SimPeer, host: SimPeer): SignsOfLife {
    const reply = this.#ask(by, host, []);
    return typeof reply === 'string'
      ? { isOn: reply === 'deaf', obeys: false, apps: [] }
      : { isOn: true, obeys: true, apps: reply.apps };
  }

  stop(by: SimPeer, host: SimPeer, volumes: readonly VolumeId[]): Stop {
    const takeover = { by, run: by.run, of: host };
    this.#takeovers.add(takeover);
    const outcome = this.without === 'stop' ? 'silent' : this.#order(by, host, volumes);
    const rest = (order: StopOrder): StopOrder =>
      order.by !== host.peer || order.volumes === 'all'
        ? order
        : { ...order, volumes: order.volumes.filter((volume) => !volumes.includes(volume)) };
    if (outcome !== 'running')
      by.holdOrders(by.stopOrders.map(rest).filter((order) => order.volumes.length > 0));
    return { outcome, [Symbol.dispose]: () => void this.#takeovers.delete(takeover) };
  }

  dismiss(by: SimPeer, host: SimPeer): void {
    const removal = `${by.name} ${by.run} ${host.name}`;
    const outcome = this.#dismissed.has(removal) ? null : this.#order(by, host, 'all');
    if (outcome === 'stopped') this.#dismissed.add(removal);
    if (outcome === 'running' && isAwake(host)) by.shown(host.peer, host.show(by.peer));
  }

  /** Returns whether it succeeded. */
  overrule(at: SimPeer, dead: SimPeer): boolean {
    const asked = this.#sim.peers.filter(
      (each) =>
        each === at || (this.agentsMeet(at, each) && verdictOf(at.state.membership, each.peer) === 'alive'),
    );
    return asked.every((peer) => {
      const bound = peer.stopOrders.flatMap((order) =>
        order.by === dead.peer ? boundBy(peer.state, order) : [],
      );
      using stop =
        bound.length === 0
          ? null
          : this.stop(
              peer,
              dead,
              bound.map(({ volume }) => volume.id),
            );
      if (stop?.outcome === 'running') return false;
      peer.holdOrders(peer.stopOrders.filter(({ by }) => by !== dead.peer));
      return true;
    });
  }

  #doChores(peer: SimPeer): void {
    for (const id of this.without === 'meeting' ? [] : hostsToMeet(peer.state, peer.now().wall)) {
      if (peer.state.fold.view.members.get(id)?.state === 'removed') this.dismiss(peer, this.host(id));
      else this.#meet(peer, this.host(id));
    }
    const left = peer.stopOrders.filter(
      (order) => !hasEnded(peer.state, order, this.#report(this.host(order.by), peer)),
    );
    if (left.length < peer.stopOrders.length) peer.holdOrders(left);
  }

  #meet(peer: SimPeer, host: SimPeer): void {
    const reply = this.#ask(peer, host, []);
    if (typeof reply === 'string') return;
    const { there, here } = planMeeting(peer.state, reply.folders);
    if (there.length > 0) this.#order(peer, host, there);
    if (here.length > 0) this.#bind(peer, host, here);
  }

  #meetAsRouter(peer: SimPeer): void {
    const { rivals } = peer.routesOf ? rivalsOf(peer.routesOf) : {};
    if (rivals === undefined) return;
    for (const host of rivals.hosts.map((each) => this.host(each.peer))) {
      const [ours, theirs] = [this.#ask(peer, peer, []), this.#ask(peer, host, [])];
      if (typeof ours !== 'string' && typeof theirs !== 'string')
        this.#order(peer, host, secondWriters(rivals, ours.folders, theirs.folders));
    }
  }

  #report(sender: SimPeer, to: SimPeer): SenderReport | null {
    if (!this.agentsMeet(sender, to)) return null;
    return {
      isTakingOver: this.#takeovers
        .values()
        .some(({ by, run, of }) => by === sender && run === by.run && of === to),
      yours: writtenBy(sender.state.fold.view, to.peer).map(({ volume }) => volume.id),
    };
  }

  #order(by: SimPeer, host: SimPeer, scope: StopScope): StopOutcome {
    const reply = this.#ask(by, host, scope);
    if (reply === 'silent') return reply;
    return reply !== 'deaf' && reply.hasStopped ? 'stopped' : 'running';
  }

  #bind(host: SimPeer, by: SimPeer, volumes: StopScope): void {
    if (this.without !== 'binding')
      host.holdOrders([...host.stopOrders, { id: `${(this.#made += 1)}`, by: by.peer, volumes }]);
  }

  /** A router knows only the last table that an agent gave it. */
  #ask(by: SimPeer, host: SimPeer, scope: StopScope): StopAnswer | 'deaf' | 'silent' {
    const table = host.routesOf;
    if (!this.routersMeet(by, host)) return 'silent';
    if (table?.fold.view.members.get(by.peer)?.state !== 'member') return 'deaf';
    const running = () => Object.entries(residentsOf(table)).filter(([dyno]) => !this.#exited.has(dyno));
    const doomed = () => running().filter(([, { folders }]) => isInScope(scope, folders));
    if (scope === 'all' ? !isOut(table) : scope.length > 0) {
      this.#bind(host, by, scope);
      for (const [dyno] of doomed()) {
        host.runtime.crash(dyno as DynoId);
        this.#exited.add(dyno);
      }
    }
    return {
      hasStopped: doomed().length === 0,
      apps: running().flatMap(([, { app }]) => app ?? []),
      folders: running().flatMap(([, { folders }]) => folders),
    };
  }
}

export function isAwake(peer: SimPeer): boolean {
  return peer.isRunning() && !peer.isStalled;
}
