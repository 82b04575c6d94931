import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import { z } from 'zod';
import { peerRef } from '../../src/api/peer-names.ts';
import { stillRunning } from '../../src/data/live-copies/still-running.ts';
import type { PeerId, VolumeId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { OldHosts, SignsOfLife, Stop, StopOutcome } from '../../src/interfaces/old-hosts.ts';
import type { StopOrders } from '../../src/interfaces/router.ts';
import { IDS_MAX, type StopOrder, type StopScope, MEET_MS } from '../../src/network/routing/stop-request.ts';
import {
  boundBy,
  hasEnded,
  hostsToMeet,
  planMeeting,
  writtenBy,
  type SenderReport,
} from '../../src/peer/leases/stop-orders.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { Chores } from '../lib/chores/chores.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import { anyReply, withReply, type PeerService } from '../lib/peer-service/service.ts';
import type { RouterReply } from '../network/router/stops/ask-old-router.ts';
import { PlatformError } from '../../src/errors.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';

/** After a start, live agents connect within this time, and their routers need not be asked. */
const CONNECT_MS = 1_000;
/** A router that does not know this host never confirms an order. */
const TRIES_MAX = 20;
const ASK_SENDER_MS = 2_000;
const REPORT_MS = 10_000;
const STOP_MS = 60_000;

const requestShape = z.discriminatedUnion('do', [
  z.object({ do: z.literal('report') }),
  z.object({ do: z.literal('overrule'), peer: z.string() }),
  z.object({
    do: z.literal('relay'),
    peer: z.string(),
    volumes: z.array(z.string().regex(/^[\w-]+$/)).max(IDS_MAX),
  }),
]);
const service: PeerService<z.infer<typeof requestShape>> = {
  name: 'stop-orders',
  request: requestShape,
  reply: anyReply,
};
const reports = withReply(service, z.object({ isTakingOver: z.boolean(), yours: z.array(z.string()) }));
const overrulings = withReply(service, z.array(z.string()));
const relays = withReply(
  service,
  z.object({
    hasStopped: z.boolean(),
    apps: z.array(z.string()),
    folders: z.array(z.object({ volume: z.string(), copy: z.string(), epoch: z.number().exactOptional() })),
  }),
);

type Parts = {
  readonly state: () => PeerState;
  readonly ask: (peer: PeerId, scope: StopScope) => Promise<RouterReply>;
  readonly orders: StopOrders;
  readonly mesh: Mesh;
  readonly chores: Chores;
  readonly log: Logger;
};

/** The shell of `src/peer/leases/stop-orders.ts`, for the orders that this host sends and for those that bind it. */
export class AgentOldHosts implements OldHosts {
  readonly #parts: Parts;
  readonly #takeovers = new Set<{ readonly peer: PeerId }>();
  /** How often each removed host's router has got its order, by `#removalOf`. */
  readonly #dismissals = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  start(): void {
    const { mesh, chores, state } = this.#parts;
    serve(mesh, service, (asked, from) => {
      if (asked.do === 'report') return this.#reportFor(from);
      const peer = asked.peer as PeerId;
      return asked.do === 'relay'
        ? this.#parts.ask(peer, asked.volumes as VolumeId[])
        : this.#overruleHere(peer);
    });
    chores.keepEach({
      name: 'look for second writers',
      watch: () => [state().fold.view, state().verdictChanges, state().facts.size],
      due: () =>
        hostsToMeet(state(), Date.now()).filter(
          (peer) => (this.#dismissals.get(this.#removalOf(peer)) ?? 0) < TRIES_MAX,
        ),
      workOf: (peer) => `look for a second writer on ${peer}`,
      // A removed host that runs hears of that from the others, and stops its dynos gently.
      firstMs: (peer) => (this.#isRemoved(peer) ? MEET_MS : CONNECT_MS),
      everyMs: MEET_MS,
      run: (peer) => (this.#isRemoved(peer) ? this.dismiss(peer) : this.#meet(peer)),
    });
    chores.keepEach({
      name: 'end stop orders',
      watch: () => [state().stopOrders, state().connected, state().fold.view.members],
      due: () =>
        state().stopOrders.filter(
          (order) => state().connected.has(order.by) || hasEnded(state(), order, null),
        ),
      workOf: ({ id }) => `end the stop order ${id}`,
      everyMs: ASK_SENDER_MS,
      run: (order, signal) => this.#endIfOver(order, signal),
    });
  }

  async look(peer: PeerId): Promise<SignsOfLife> {
    const reply = await this.#ask(peer, []);
    return typeof reply === 'string'
      ? { isOn: reply === 'deaf', obeys: false, apps: [] }
      : { isOn: true, obeys: true, apps: reply.apps };
  }

  async stop(peer: PeerId, volumes: readonly VolumeId[]): Promise<Stop> {
    const takeover = { peer };
    this.#takeovers.add(takeover);
    let outcome: StopOutcome = 'stopped';
    for (let at = 0; at < volumes.length && outcome === 'stopped'; at += IDS_MAX)
      outcome = await this.#order(peer, volumes.slice(at, at + IDS_MAX));
    if (outcome !== 'running')
      await this.#release(peer, volumes).catch((err: unknown) =>
        this.#parts.log.warn({ err }, 'cannot end a stop order'),
      );
    return { outcome, [Symbol.dispose]: () => void this.#takeovers.delete(takeover) };
  }

  async dismiss(peer: PeerId): Promise<StopOutcome> {
    const removal = this.#removalOf(peer);
    const outcome = await this.#order(peer, 'all');
    if (outcome === 'running') await this.#hearRival(peer);
    const tries = outcome === 'stopped' ? TRIES_MAX : (this.#dismissals.get(removal) ?? 0) + 1;
    if (outcome !== 'silent') this.#dismissals.set(removal, tries);
    return outcome;
  }

  async overrule(peer: PeerId): Promise<readonly string[]> {
    const { mesh } = this.#parts;
    const asked = this.#others().map((each) =>
      askPeer(mesh, each.peer, overrulings, { do: 'overrule', peer }, { withinMs: STOP_MS }).catch(
        (error: unknown) => {
          if (error instanceof PlatformError && error.code === 'conflict') throw error;
          return [];
        },
      ),
    );
    return (await Promise.all([this.#overruleHere(peer), ...asked])).flat();
  }

  /**
   * A host that has removed this one too takes no order from it. The ledger counts only one of the two removals, so this
   * peer stops if it learns that it has lost. It shows nothing, so that an old disk cannot overthrow a cluster much later.
   */
  async #hearRival(peer: PeerId): Promise<void> {
    const { state, mesh, log } = this.#parts;
    const addrs = (state().addresses.get(peer) ?? []).map(({ addr }) => addr);
    await mesh
      .hearStanding(peer, addrs, AbortSignal.timeout(MEET_MS))
      .catch((err: unknown) => log.debug({ peer, err }, 'cannot reach a removed host'));
  }

  #others(): readonly PeerStatus[] {
    const { state, mesh } = this.#parts;
    return peerStatusesIn(state()).filter((each) => each.peer !== mesh.self && each.verdict === 'alive');
  }

  /** A router does not know a host that joined after its agent died, so the oldest live member then asks instead. */
  async #ask(peer: PeerId, scope: StopScope): Promise<RouterReply> {
    const { state, mesh, ask } = this.#parts;
    const reply = await ask(peer, scope);
    // Every member tells a removed host by itself.
    if (reply !== 'deaf' || scope === 'all') return reply;
    const joinedAt = (id: PeerId): number => state().fold.view.members.get(id)?.since.ms ?? 0;
    const [oldest] = this.#others().toSorted((a, b) => joinedAt(a.peer) - joinedAt(b.peer));
    if (oldest === undefined || joinedAt(oldest.peer) > joinedAt(mesh.self)) return reply;
    const withinMs = scope.length === 0 ? REPORT_MS : STOP_MS;
    const relayed = askPeer(
      mesh,
      oldest.peer,
      relays,
      { do: 'relay', peer, volumes: [...scope] },
      { withinMs },
    );
    return (await relayed.catch(() => reply)) as RouterReply;
  }

  async #order(peer: PeerId, volumes: StopScope): Promise<StopOutcome> {
    const reply = await this.#ask(peer, volumes);
    if (reply === 'silent') return reply;
    const outcome = reply !== 'deaf' && reply.hasStopped ? 'stopped' : 'running';
    this.#parts.log.info({ peer, volumes, outcome }, 'ordered a silent host to stop dynos');
    return outcome;
  }

  /** This host takes the volumes back, so the old host's own earlier orders must not keep them stopped. */
  async #release(peer: PeerId, volumes: readonly VolumeId[]): Promise<void> {
    const { orders } = this.#parts;
    for (const order of orders.all) {
      if (order.by !== peer || order.volumes === 'all') continue;
      const rest = order.volumes.filter((volume) => !volumes.includes(volume));
      if (rest.length === order.volumes.length) continue;
      if (rest.length > 0) await orders.add({ ...order, id: randomUUID(), volumes: rest });
      await orders.end(order);
    }
  }

  async #meet(peer: PeerId): Promise<void> {
    const { state, orders } = this.#parts;
    const reply = await this.#ask(peer, []);
    // Agents that have found each other again settle this through the ledger.
    if (typeof reply === 'string' || !hostsToMeet(state(), Date.now()).includes(peer)) return;
    const { there, here } = planMeeting(state(), reply.folders);
    if (there.length > 0) await this.#order(peer, there);
    if (here.length > 0) await orders.add({ id: randomUUID(), by: peer, volumes: here });
  }

  /** The dead host may have finished its takeover, and may still run the app. */
  async #overruleHere(peer: PeerId): Promise<readonly string[]> {
    const { state, orders } = this.#parts;
    const given = orders.all.filter(({ by }) => by === peer);
    const bound = given.flatMap((order) => boundBy(state(), order));
    const [dead, own] = [peer, state().self].map((each) => peerRef(state().fold.view, each).name) as [
      string,
      string,
    ];
    using stop = await this.stop(
      peer,
      bound.map(({ volume }) => volume.id),
    );
    if (stop.outcome === 'running') throw stillRunning(`the data that "${dead}" had stopped`, dead);
    for (const order of orders.all) if (order.by === peer) await orders.end(order);
    return bound.map(
      ({ app, volume }) =>
        `The volume "${volume.name}" of "${app.name}" goes on with its files on "${own}". Any writes on "${dead}" are missing. If "${dead}" had finished its takeover, its copy can win when it returns, and these files then become kept data. To prevent that, run \`kith peers:remove ${dead}\``,
    );
  }

  async #endIfOver(order: StopOrder, signal: AbortSignal): Promise<void> {
    const { state, mesh, orders } = this.#parts;
    const report = hasEnded(state(), order, null)
      ? null
      : await askPeer(mesh, order.by, reports, { do: 'report' }, { withinMs: REPORT_MS, signal });
    if (hasEnded(state(), order, report)) await orders.end(order);
  }

  #reportFor(peer: PeerId): SenderReport {
    return {
      isTakingOver: this.#takeovers.values().some((each) => each.peer === peer),
      yours: writtenBy(this.#parts.state().fold.view, peer).map(({ volume }) => volume.id),
    };
  }

  #isRemoved(peer: PeerId): boolean {
    return this.#parts.state().fold.view.members.get(peer)?.state === 'removed';
  }

  /** A host can join again, and be removed again. */
  #removalOf(peer: PeerId): string {
    return `${peer}/${this.#parts.state().fold.view.members.get(peer)?.heads.join()}`;
  }
}
