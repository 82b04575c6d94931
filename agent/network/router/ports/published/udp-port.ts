import type { DynoId } from '../../../../../src/ids.ts';
import { decideInternalPort } from '../../../../../src/network/routing/ports/decide-internal-port.ts';
import { writePortKey, type PortKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { RouteTarget } from '../../../../../src/network/routing/table.ts';
import type { RouterCore } from '../../router-core.ts';
import type { PortComplaints } from '../port-complaints.ts';
import type { Carrier, CarrierOwner } from './carrier.ts';
import { LinkCarrier } from './link-carrier.ts';
import { LocalCarrier } from './local-carrier.ts';

/** The datagrams between one client's port and one address of this host. */
export type Flow = {
  readonly id: number;
  readonly reply: (data: Buffer) => void;
};

/** The way to one dyno, with the flows that use it. */
type Way = {
  readonly target: RouteTarget;
  readonly carrier: Carrier;
  readonly flows: Map<number, Flow>;
  readonly leave: () => void;
};

/** Clients repeat or give up within seconds, so older datagrams are of no use to a dyno that comes up. */
const HOLD_MS = 5_000;
const HELD_MAX = 32;
const RETRY_MS = 500;

/** Keeps each flow of one UDP port on one dyno. When that dyno leaves, the next datagram picks another. */
export class UdpPort {
  readonly #core: RouterCore;
  readonly #key: PortKey;
  readonly #complaints: PortComplaints;
  readonly #ways = new Map<DynoId, Way>();
  readonly #wayOf = new Map<number, Way>();
  /** Datagrams that wait for a dyno, oldest first. */
  #held: { readonly flow: Flow; readonly data: Buffer; readonly at: number }[] = [];
  #stopHolding: (() => void) | null = null;

  constructor(core: RouterCore, key: PortKey, complaints: PortComplaints) {
    this.#core = core;
    this.#key = key;
    this.#complaints = complaints;
  }

  /** @param at when the datagram arrived, in monotonic ms */
  send(flow: Flow, data: Buffer, at: number): void {
    const way = this.#wayOf.get(flow.id) ?? this.#choose(flow);
    if (way === 'hold') this.#hold(flow, data, at);
    else way?.carrier.send(flow.id, data);
  }

  end({ id }: Flow): void {
    this.#held = this.#held.filter(({ flow }) => flow.id !== id);
    if (this.#held.length === 0) this.#release();
    const way = this.#wayOf.get(id);
    if (way === undefined) return;
    this.#wayOf.delete(id);
    way.flows.delete(id);
    way.carrier.end(id);
    if (way.flows.size === 0) this.#close(way);
  }

  /** Closes the ways to dynos that the latest table lacks. */
  follow(): void {
    if (this.#ways.size === 0) return;
    const up = this.#core.ports.get(this.#key)?.up ?? [];
    for (const way of this.#ways.values()) {
      const { dyno, local, port } = way.target;
      if (!up.some((each) => each.dyno === dyno && (!local || each.port === port))) this.#close(way);
    }
  }

  #choose(flow: Flow): Way | 'hold' | null {
    const { ports, routes } = this.#core;
    const route = ports.get(this.#key);
    if (route !== undefined) routes.activity.note(route.app);
    const view = {
      isEjected: ports.viewOf(this.#key).isEjected,
      connections: ({ dyno }: RouteTarget) => this.#ways.get(dyno)?.flows.size ?? 0,
    };
    const progress = { attempts: 0, attemptsMax: 1, isOverdue: false };
    const decision = decideInternalPort(route, view, progress, [Math.random(), Math.random()]);
    if (decision.tag === 'hold') return 'hold';
    if (decision.tag === 'fail') {
      this.#complaints.add(decision.desc);
      return null;
    }
    const way = this.#ways.get(decision.target.dyno) ?? this.#open(decision.target);
    way.flows.set(flow.id, flow);
    this.#wayOf.set(flow.id, way);
    return way;
  }

  #open(target: RouteTarget): Way {
    const core = this.#core;
    const owner: CarrierOwner = {
      onReply: (id, data) => way.flows.get(id)?.reply(data),
      onBroken: () => {
        this.#complaints.add('Dynos not reached');
        core.ports.avoid({ key: this.#key, dyno: target.dyno }, RETRY_MS);
        this.#close(way);
      },
    };
    const carrier = target.local
      ? new LocalCarrier(target, core.settings.flowsMax, owner)
      : new LinkCarrier(core, this.#key, target, owner);
    const reservation = core.ports.reservation(target, this.#key);
    const way: Way = { target, carrier, flows: new Map(), leave: () => reservation.leave() };
    this.#ways.set(target.dyno, way);
    return way;
  }

  #close({ target, carrier, flows, leave }: Way): void {
    this.#ways.delete(target.dyno);
    for (const id of flows.keys()) this.#wayOf.delete(id);
    carrier.close();
    leave();
  }

  #hold(flow: Flow, data: Buffer, at: number): void {
    if (this.#held.push({ flow, data, at }) > HELD_MAX) this.#held.shift();
    this.#stopHolding ??= this.#core.routes.hold(`port ${writePortKey(this.#key)}`, () => {
      this.#release();
      const oldest = performance.now() - HOLD_MS;
      for (const each of this.#held.splice(0)) if (each.at > oldest) this.send(each.flow, each.data, each.at);
    });
  }

  #release(): void {
    this.#stopHolding?.();
    this.#stopHolding = null;
  }
}
