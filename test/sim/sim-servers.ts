import { REPLICATION_TYPE } from '../../src/lib/databases/takes-orders.ts';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import type { DynoId } from '../../src/ids.ts';
import { replicatedFor } from '../../src/ledger/volumes/roles.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { Observation, Order } from '../../src/data/roles/replica-types.ts';
import type { RouteTable } from '../../src/network/routing/table.ts';
import { planVolumes } from '../../src/data/volumes/plan-volumes.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';

const EVERY_MS = 100;
const LINK_TIMEOUT_MS = 10_000;
const ALONE: Order = { tag: 'lead', follower: null, waits: false, flushes: false, isTakeover: false };

/** `log` holds unique commit ids, and is null while the copy has no complete data. */
type Copy = {
  readonly host: SimPeer;
  readonly life: DynoLife;
  log: number[] | null;
  fate: 'live' | 'kept' | 'trash';
};
type Server = {
  readonly host: SimPeer;
  readonly dyno: DynoId;
  readonly copy: Copy;
  order: Order;
  /** The latest order takes effect at this time, with or without an agent. */
  next: { readonly order: Order; readonly at: number } | null;
  /** The length of the log when the server began to wait for its follower. */
  waitsFrom: number;
  link: { readonly name: string; readonly confirmed: number; readonly at: number } | null;
  source: Server | null;
  /** Its router has let clients in since it began to lead. */
  hasClients: boolean;
  heardAt: number;
  rebuiltAt: number | null;
};

/**
 * Database servers with synchronous replication. Clients keep committing to a server until it stops leading, even
 * if no route leads there any more. Throws if a server acknowledges a commit while it lacks one that was acknowledged earlier.
 * That covers both a lost commit and a second writer. Also throws if Kith destroys the last copy of an acknowledged commit.
 */
export class SimServers {
  readonly copies = new Map<string, Copy>();
  readonly acknowledged: number[] = [];
  /** When a server that routers lead to last acknowledged a commit. */
  servedAt = 0;
  pauseMsMax = 0;
  /** Until when each host's servers are frozen. */
  readonly frozen = new Map<SimPeer, number>();
  /** Hosts whose servers can neither begin to lead nor make a copy. */
  readonly broken = new Set<SimPeer>();
  /** Hosts whose servers can store nothing. */
  readonly unwritable = new Set<SimPeer>();
  /** Hosts whose servers take no clients while they lead. */
  readonly refusing = new Set<SimPeer>();
  /** Hosts whose copy has a bad page. */
  readonly damaged = new Set<SimPeer>();
  /** The logs that were set aside for the user. */
  readonly kept: (readonly number[])[] = [];
  /** Breaks a rule on purpose. */
  flaw: 'never waits' | 'claims to have caught up' | 'keeps nothing' | null = null;
  /** Set before a forced promotion. */
  isLossExpected = false;
  orderMsMax = 200;
  backlogBytes = 0;
  readonly #sim: Sim;
  readonly #servers = new Map<DynoId, Server>();
  readonly #tables = new WeakMap<PeerState, RouteTable>();
  readonly #promised = new Set<number>();
  #commits = 0;

  constructor(sim: Sim) {
    this.#sim = sim;
    for (const host of sim.peers) host.runtime.onStart = (life) => this.#start(host, life);
    this.#run();
  }

  /** Mirrors `ReplicaDriver.step`. */
  step(dyno: DynoId, order: Order | null): Observation {
    const [seen, host] = [this.#observe(dyno, order), this.#servers.get(dyno)?.host];
    if (host === undefined) return seen;
    if (seen.tag === 'leading' && this.refusing.has(host))
      return { ...seen, fault: 'refuses', cannotWrite: true };
    return this.damaged.has(host) ? { ...seen, fault: 'damaged' } : seen;
  }

  #observe(dyno: DynoId, order: Order | null): Observation {
    const { clock, random } = this.#sim;
    const server = this.#servers.get(dyno);
    if (server === undefined || !this.#isAwake(server)) return { tag: 'unknown' };
    if (order !== null && order !== (server.next?.order ?? server.order))
      server.next = { order, at: clock.now + random.between(0, this.orderMsMax) };
    const { copy, link, order: obeyed } = server;
    const trouble = this.broken.has(server.host) ? { problem: 'The disk is full' } : {};
    if (copy.log === null) return { tag: 'empty', ...trouble };
    const position = copy.log.length;
    if (obeyed.tag === 'idle') return { tag: 'idle', position, ...trouble };
    if (obeyed.tag === 'follow')
      return { tag: 'following', position, isStreaming: server.source !== null, ...trouble };
    if (link?.name !== obeyed.follower) return { tag: 'leading', link: null, isFlushed: obeyed.flushes };
    const isCaughtUp =
      this.flaw === 'claims to have caught up' ||
      (server.next === null && obeyed.waits && link.confirmed >= server.waitsFrom);
    const seen = { lagBytes: position - link.confirmed, silentMs: clock.now - link.at, isCaughtUp };
    const more = { backlogBytes: this.backlogBytes, confirmed: link.confirmed };
    return { tag: 'leading', link: { ...seen, ...more }, isFlushed: obeyed.flushes };
  }

  leaders(): readonly SimPeer[] {
    return [...this.#servers.values()].flatMap(({ order, host }) => (order.tag === 'lead' ? host : []));
  }

  /** The dyno to which a host's router sends new connections. */
  routed({ routesOf }: SimPeer, type: string): DynoId | undefined {
    if (routesOf === null) return undefined;
    const table = this.#tables.get(routesOf) ?? routeTable(routesOf, 0, { domain: null, internalHost: null });
    this.#tables.set(routesOf, table);
    return Object.values(table.ports).find((port) => port.type === type)?.up[0]?.dyno;
  }

  #start(host: SimPeer, life: DynoLife): void {
    const [mounted] = life.slot.volumes;
    const app = host.state.fold.view.apps.get(life.slot.app);
    if (mounted === undefined || app === undefined) return;
    const isAlone =
      !replicatedFor(app, 'server') && app.volumes.get(mounted.volume)?.place.copy === mounted.copy;
    const copy = this.copies.get(mounted.copy) ?? { host, life, log: isAlone ? [] : null, fate: 'live' };
    this.copies.set(mounted.copy, copy);
    const order = isAlone ? ALONE : ({ tag: 'idle' } as const);
    const rest = { next: null, waitsFrom: 0, link: null, source: null, heardAt: 0, rebuiltAt: null };
    this.#servers.set(life.dyno, { host, dyno: life.dyno, copy, order, hasClients: false, ...rest });
  }

  #run(): void {
    const { clock } = this.#sim;
    for (const server of this.#servers.values()) {
      if (!server.host.runtime.processes.has(server.dyno)) this.#servers.delete(server.dyno);
      if (!this.#isAwake(server)) continue;
      if (server.next !== null && server.next.at <= clock.now) this.#obey(server, server.next.order);
      if (server.order.tag === 'follow') this.#follow(server, server.order);
      if (server.order.tag === 'lead') this.#commit(server, server.order);
    }
    this.#discard();
    this.pauseMsMax = Math.max(this.pauseMsMax, clock.now - this.servedAt);
    clock.after(EVERY_MS, () => this.#run());
  }

  /** The first dyno on a copy holds its lock. */
  #isAwake(server: Server): boolean {
    const { host, dyno, copy } = server;
    const process = host.runtime.processes.get(dyno);
    if (process?.isUp !== true || process.isEnding || this.#sim.clock.now < (this.frozen.get(host) ?? 0))
      return false;
    return this.#servers.values().find((each) => each.copy === copy) === server;
  }

  #obey(server: Server, order: Order): void {
    const { order: before, copy } = server;
    if (order.tag === 'lead' && before.tag !== 'lead' && (copy.log === null || this.broken.has(server.host)))
      return;
    if (before.tag !== 'lead' || !before.waits) server.waitsFrom = copy.log?.length ?? 0;
    if (before.tag !== order.tag)
      Object.assign(server, { link: null, source: null, rebuiltAt: null, hasClients: false });
    Object.assign(server, { order, next: null });
  }

  #follow(server: Server, { name, mayRebuild, isLossless }: Order & { tag: 'follow' }): void {
    const { clock, network, random } = this.#sim;
    const { host, copy } = server;
    const source = server.source ?? this.#servers.get(this.routed(host, REPLICATION_TYPE) as DynoId);
    if (source === undefined || source === server || this.unwritable.has(host)) return;
    if (source.order.tag !== 'lead' || clock.now - server.heardAt > LINK_TIMEOUT_MS) server.source = null;
    if (!this.#servers.has(source.dyno) && source.host.hostState !== 'power-off') server.source = null;
    const reaches = (a: SimPeer, b: SimPeer): boolean =>
      !network.isCut(a.peer, b.peer) || network.carries(a.peer, b.peer);
    const theirs = source.order.tag === 'lead' && this.#isAwake(source) ? source.copy.log : null;
    if (theirs === null || !reaches(source.host, host)) return;
    const mends = mayRebuild && this.damaged.has(host) && !this.damaged.has(source.host);
    if (mends || copy.log === null || copy.log.at(-1) !== theirs[copy.log.length - 1]) {
      if (!mayRebuild || this.broken.has(host)) return;
      this.#giveUp(copy, isLossless !== true && this.flaw !== 'keeps nothing');
      this.damaged.delete(host);
      server.rebuiltAt ??= clock.now + random.between(200, 4_000);
      copy.log = clock.now < server.rebuiltAt ? null : theirs.slice(0, -random.int(1, 60));
      return;
    }
    copy.log.push(...theirs.slice(copy.log.length, copy.log.length + random.int(0, 10)));
    Object.assign(server, { source, heardAt: clock.now, rebuiltAt: null });
    if (reaches(host, source.host)) source.link = { name, confirmed: copy.log.length, at: clock.now };
  }

  #commit(server: Server, { waits, follower }: Order & { tag: 'lead' }): void {
    const { host, dyno, link } = server;
    server.hasClients ||= this.routed(host, 'server') === dyno;
    if (!server.hasClients || this.unwritable.has(host) || this.refusing.has(host)) return;
    const log = server.copy.log ?? [];
    const confirmed = link?.name === follower ? link.confirmed : 0;
    const mustWait = waits && this.flaw !== 'never waits';
    // Ten clients, each with one commit at a time.
    if (!mustWait || log.length - confirmed < 10) log.push((this.#commits += 1));
    const length = mustWait ? confirmed : log.length;
    const known = this.acknowledged;
    if (length <= known.length && log[length - 1] === known[length - 1]) return;
    if (log[known.length - 1] !== known.at(-1)) {
      if (!this.isLossExpected)
        throw new Error(
          `${host.name} acknowledged a commit, but lacks the acknowledged commit ${known.at(-1)}`,
        );
      known.length = 0;
    }
    for (const commit of log.slice(known.length, length)) this.#promised.add(commit);
    known.push(...log.slice(known.length, length));
    if (this.routed(host, 'server') === dyno) this.servedAt = this.#sim.clock.now;
  }

  #giveUp(copy: Copy, isKept: boolean): void {
    if (copy.log === null) return;
    if (isKept) return void this.kept.push(copy.log);
    const others = [...this.copies.values()].flatMap((other) => (other === copy ? [] : (other.log ?? [])));
    const left = new Set(others.concat(...this.kept));
    const lost = copy.log.find((commit) => this.#promised.has(commit) && !left.has(commit));
    if (lost !== undefined) throw new Error(`${copy.host.name} destroyed the acknowledged commit ${lost}`);
  }

  /** Mirrors `agent/data/volumes/keep-volumes.ts`. */
  #discard(): void {
    for (const [name, copy] of this.copies) {
      const { host, life, fate } = copy;
      if (fate !== 'live' || !host.isRunning()) continue;
      const held = life.slot.volumes.map(({ volume }) => ({ volume, copy: name, state: 'live' as const }));
      const step = planVolumes(host.state.fold.view, host.peer, held, new Set()).find(
        ({ tag }) => tag === 'discard',
      );
      if (step?.tag !== 'discard') continue;
      this.#giveUp(copy, step.isOverruled === true);
      copy.fate = step.isOverruled ? 'kept' : 'trash';
      if (copy.fate === 'trash') this.copies.delete(name);
    }
  }
}
