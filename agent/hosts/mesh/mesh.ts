/*
 * The mesh keeps one libp2p link to every other member (dialer.ts, links.ts). protocols.ts lists what the
 * links carry. A "stranger" is a peer that is not a member.
 *
 * Relays. Peers that cannot connect directly use a third member as a circuit relay (circuit.ts). detours.ts
 * chooses the relays, and detour-driver.ts dials through them. The rest of the agent treats a relayed link
 * like any other, and a direct link replaces it without interruption. If other members hear from a peer but
 * we do not, the state machine emits `challenge`, which closes a dead link after 3 s. Routers can tunnel
 * over the same links (relay-socket.ts).
 *
 * Gossip. New ops and facts go to each linked peer on its control stream, which is faster than gossip. They
 * are also gossiped (gossip.ts, envelope.ts) while any member has no link to us (agent/peer/mesh-effects.ts).
 * Gossip carries log lines too, with one topic per app and at most 16 KiB per message.
 *
 * Neither path guarantees delivery. Anti-entropy (src/peer/ledger-part.ts) recovers lost ops on each new
 * connection, when a gap appears, and every few seconds with a random peer.
 */
import type { Duplex } from 'node:stream';
import type { Connection, PeerInfo } from '@libp2p/interface';
import { multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { JoinGrant, JoinRequest, LinkEnd, Mesh, StandingHandler } from '../../../src/interfaces/mesh.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import { placeOfMultiaddr } from '../../../src/place.ts';
import { Tasks } from '../../lib/waiting/tasks.ts';
import { abortQuietly } from './abort.ts';
import { Circuit, RELAY_PROTOCOL } from './circuit.ts';
import { DetourDriver } from './detour-driver.ts';
import { DialDriver } from './dial-driver.ts';
import { type Discovery, openDiscovery } from './discovery.ts';
import { Gate } from './gate.ts';
import { Gossip } from './gossip.ts';
import { GossipWatch } from './gossip-watch.ts';
import { type Libp2pNode, startLibp2pNode } from './libp2p-node.ts';
import { identityFromSeed } from './identity.ts';
import { type JoinHandler, JoinServer, requestJoin, dialOneOf } from './join.ts';
import { type Link, Links } from './links.ts';
import { probePort } from './probe-port.ts';
import { PROTOCOL, STREAMS_MAX } from './protocols.ts';
import { type ServiceHandler, Services } from './services.ts';
import { Standing } from './standing.ts';
import { isOnLan } from './is-on-lan.ts';

const CHECK_MS = 5_000;
const FAREWELL_MS = 1_000;

export type MeshOptions = {
  /** 32 bytes: the peer's Ed25519 private key. */
  readonly seed: Uint8Array;
  /** Multiaddrs like `/ip4/0.0.0.0/tcp/4100`. */
  readonly listen: readonly string[];
  /** Returns the multiaddrs to advertise. If omitted or null, the listen addresses are advertised. */
  readonly announced?: () => readonly string[] | null;
  readonly log: Logger;
  /** Hears of failed tasks. A mesh that lives only during the start has none. */
  readonly setbacks?: Setbacks;
  /** Finds members on the LAN. Null disables mDNS. */
  readonly mdns: { readonly serviceTag: string } | null;
};

/**
 * Starts the libp2p node, which has no members until `setMembers` is called. Throws PlatformError if it cannot listen.
 */
export async function openMesh({
  seed,
  listen,
  announced = () => null,
  log: parent,
  setbacks,
  mdns,
}: MeshOptions): Promise<Mesh> {
  const log = parent.child({ component: 'mesh' });
  const identity = await identityFromSeed(seed);
  const gate = new Gate();
  const circuit = new Circuit(gate);
  const discovery = mdns === null ? null : await openDiscovery(mdns.serviceTag);
  const libp2p = await startLibp2pNode({ identity, gate, circuit, listen, announced, discovery });
  const tasks = new Tasks(log, setbacks);
  const gossip = new Gossip(libp2p, identity, gate, tasks, log);
  const mesh = new Libp2pMesh({ self: identity.self, libp2p, gate, circuit, gossip, discovery, tasks, log });
  await mesh.start();
  return mesh;
}

type MeshParts = {
  readonly self: PeerId;
  readonly libp2p: Libp2pNode;
  readonly gate: Gate;
  readonly circuit: Circuit;
  readonly gossip: Gossip;
  readonly discovery: Discovery | null;
  readonly tasks: Tasks;
  readonly log: Logger;
};

class Libp2pMesh implements Mesh {
  readonly self: PeerId;
  nameOf: (peer: PeerId) => string = String;
  distanceMs: (peer: PeerId) => number = () => 0;
  readonly #libp2p: Libp2pNode;
  readonly #gate: Gate;
  readonly #circuit: Circuit;
  readonly #gossip: Gossip;
  readonly #discovery: Discovery | null;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #links: Links;
  readonly #dialer: DialDriver;
  readonly #detours: DetourDriver;
  readonly #services: Services;
  readonly #joins: JoinServer;
  readonly #standing: Standing;
  readonly #watch: GossipWatch;
  #members: ReadonlySet<PeerId> = new Set();
  readonly #connectedHandlers: ((peer: PeerId) => void)[] = [];
  readonly #disconnectedHandlers: ((peer: PeerId) => void)[] = [];
  readonly #relayedHandlers: (() => void)[] = [];
  readonly #frameHandlers: ((from: PeerId, frame: Uint8Array) => void)[] = [];
  #check: NodeJS.Timeout | undefined;
  #disposed: Promise<void> | null = null;

  constructor({ self, libp2p, gate, circuit, gossip, discovery, tasks, log }: MeshParts) {
    this.self = self;
    this.#discovery = discovery;
    this.#libp2p = libp2p;
    this.#gate = gate;
    this.#circuit = circuit;
    this.#gossip = gossip;
    this.#tasks = tasks;
    this.#log = log;
    this.#services = new Services(log);
    this.#joins = new JoinServer(tasks, log);
    this.#standing = new Standing(tasks, log);
    this.#dialer = new DialDriver(
      self,
      libp2p,
      tasks,
      log,
      (peer) => this.distanceMs(peer),
      (peer) => this.#detours.step({ tag: 'unreachable', peer }),
    );
    this.#detours = new DetourDriver(self, circuit, (peer) => this.#dialer.expectsLink(peer), tasks, log);
    this.#links = new Links(
      self,
      {
        distanceMs: (peer) => this.distanceMs(peer),
        onUp: (link) => this.#onUp(link),
        onReplaced: (link, relayed) => this.#onReplaced(link, relayed),
        onDown: (link) => this.#onDown(link),
        onMessage: (from, message) => {
          if (this.#members.has(from)) this.#emit(this.#frameHandlers, from, message);
        },
        onRefused: (connection) => this.#standing.ask(connection),
        onConnectionClosed: (peer) => this.#dialer.step({ tag: 'failed', peer }),
      },
      tasks,
      log,
    );
    this.#watch = new GossipWatch(libp2p, gossip, this.#links, tasks, log);
  }

  async start(): Promise<void> {
    const libp2p = this.#libp2p;
    libp2p.addEventListener('connection:open', (event) => this.#onConnection(event.detail));
    this.#discovery?.onFound((peer) => this.#onDiscovered(peer));
    libp2p.addEventListener('peer:identify', ({ detail }) => {
      this.#onDiscovered({ id: detail.peerId, multiaddrs: detail.listenAddrs });
      const peer = detail.peerId.toString() as PeerId;
      const isDirect = this.#links.get(peer)?.relay === null;
      if (isDirect && detail.protocols.includes(RELAY_PROTOCOL)) this.#detours.step({ tag: 'relay', peer });
    });
    const limits = { maxInboundStreams: STREAMS_MAX, maxOutboundStreams: STREAMS_MAX };
    const control = this.#links.handleControl.bind(this.#links);
    const service = this.#services.handleStream.bind(this.#services);
    await libp2p.handle(PROTOCOL.control, this.#gate.guard(control), limits);
    await libp2p.handle(PROTOCOL.service, this.#gate.guard(service), limits);
    await libp2p.handle(PROTOCOL.join, this.#joins.handleStream.bind(this.#joins), limits);
    await libp2p.handle(PROTOCOL.standing, this.#standing.handleStream.bind(this.#standing), limits);
    this.#check = setInterval(() => {
      this.#links.checkSilence(performance.now());
      this.#watch.check();
    }, CHECK_MS).unref();
    this.#log.info({ peer: this.self, addrs: this.addrs() }, 'mesh listening');
  }

  addrs(): readonly string[] {
    return this.#libp2p.getMultiaddrs().map((addr) => addr.decapsulate(`/p2p/${this.self}`).toString());
  }

  linkEnd(peer: PeerId): LinkEnd | null {
    const link = this.#links.get(peer);
    // A relayed link's remote address belongs to the relay.
    const connection = link?.relay === null ? link.connection : undefined;
    const place = connection === undefined ? null : placeOfMultiaddr(connection.remoteAddr.toString());
    if (place === null) return null;
    return {
      host: place.host,
      port: connection?.direction === 'outbound' ? place.port : null,
      isOnLan: isOnLan(place.host),
    };
  }

  moved(): void {
    this.#links.dropStranded();
    this.#dialer.step({ tag: 'moved' });
    this.#tasks.run('restart peer discovery', async () => this.#discovery?.restart());
  }

  setMembers(members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[]): void {
    const before = this.#members;
    this.#members = new Set(members.map(({ peer }) => peer));
    this.#gate.setMembers(this.#members);
    for (const peer of before) if (!this.#members.has(peer)) this.#dismiss(peer);
    this.#dialer.step({ tag: 'members', members });
    this.#detours.step({ tag: 'members', peers: [...this.#members] });
  }

  /**
   * Disconnects a removed peer after a delay, so that queued messages, especially the news of its removal, can reach
   * it. Its own messages are already ignored.
   */
  #dismiss(peer: PeerId): void {
    setTimeout(() => {
      if (!this.#members.has(peer)) this.drop(peer);
    }, FAREWELL_MS).unref();
  }

  isConnected(peer: PeerId): boolean {
    return this.#links.get(peer) !== undefined;
  }

  connected(): readonly PeerId[] {
    return this.#links.all().map(({ peer }) => peer);
  }

  onConnected(handler: (peer: PeerId) => void): void {
    this.#connectedHandlers.push(handler);
  }

  onDisconnected(handler: (peer: PeerId) => void): void {
    this.#disconnectedHandlers.push(handler);
  }

  relayed(): Readonly<Record<PeerId, PeerId>> {
    const relayed = this.#links.all().flatMap(({ peer, relay }) => (relay === null ? [] : [{ peer, relay }]));
    // Sort so that the same links always serialise identically.
    relayed.sort((a, b) => (a.peer < b.peer ? -1 : 1));
    return Object.fromEntries(relayed.map(({ peer, relay }) => [peer, relay]));
  }

  onRelayed(handler: () => void): void {
    this.#relayedHandlers.push(handler);
  }

  challenge(peer: PeerId): void {
    this.#tasks.run('challenge link', () => this.#links.challenge(peer));
  }

  send(to: PeerId, frame: Uint8Array): boolean {
    return this.#links.get(to)?.control.send(frame) ?? false;
  }

  onFrame(handler: (from: PeerId, frame: Uint8Array) => void): void {
    this.#frameHandlers.push(handler);
  }

  publish(topic: string, data: Uint8Array): void {
    this.#gossip.publish(topic, data);
  }

  subscribe(topic: string, handler: (from: PeerId, data: Uint8Array) => void): () => void {
    return this.#gossip.subscribe(topic, handler);
  }

  hasSubscribers(topic: string): boolean {
    return this.#gossip.hasSubscribers(topic);
  }

  useDistances(distanceMs: (peer: PeerId) => number): void {
    this.distanceMs = distanceMs;
  }

  useNames(nameOf: (peer: PeerId) => string): void {
    this.nameOf = nameOf;
  }

  async open(to: PeerId, service: string, signal: AbortSignal): Promise<Duplex> {
    const link = this.#links.get(to);
    if (link === undefined) {
      throw new PlatformError(
        'unavailable',
        `Cannot open service "${service}" on peer "${this.nameOf(to)}": not connected`,
        {
          hint: 'Kith reconnects automatically. Try again, or check `kith peers`',
        },
      );
    }
    try {
      return await this.#services.open(link.connection, service, signal);
    } catch (cause) {
      if (cause instanceof PlatformError) throw cause;
      throw new PlatformError(
        'unavailable',
        `Cannot open service "${service}" on peer "${this.nameOf(to)}"`,
        { cause },
      );
    }
  }

  serve(service: string, handler: ServiceHandler): void {
    this.#services.serve(service, handler);
  }

  probePort(host: string, port: number, timeoutMs: number): ReturnType<typeof probePort> {
    return probePort(host, port, timeoutMs);
  }

  onJoin(handler: JoinHandler): void {
    this.#joins.onJoin(handler);
  }

  onStanding(handler: StandingHandler): void {
    this.#standing.onStanding(handler);
  }

  async hearStanding(peer: PeerId, addrs: readonly string[], signal: AbortSignal): Promise<void> {
    using _ = this.#gate.allowDial(peer);
    const connection = await dialOneOf(
      this.#libp2p,
      addrs.map((addr) => multiaddr(`${addr}/p2p/${peer}`)),
      signal,
    );
    await this.#standing.ask(connection, false);
    abortQuietly(connection, 'The membership check finished');
  }

  onMissed(handler: (peer: PeerId) => void): void {
    this.#dialer.onMissed(handler);
  }

  join(
    addrs: readonly string[],
    request: Omit<JoinRequest, 'peer'>,
    signal: AbortSignal,
  ): Promise<JoinGrant> {
    return requestJoin(this.#libp2p, this.#gate, addrs, request, signal);
  }

  drop(peer: PeerId): void {
    this.#links.drop(peer, 'The peer is not a member');
    for (const connection of this.#libp2p.getConnections())
      if (connection.remotePeer.toString() === peer) abortQuietly(connection, 'The peer is not a member');
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#disposed ??= this.#dispose();
    return this.#disposed;
  }

  async #dispose(): Promise<void> {
    clearInterval(this.#check);
    this.#dialer.stop();
    this.#detours.stop();
    await this.#libp2p.stop();
    await this.#tasks.settled();
  }

  #onConnection(connection: Connection): void {
    if (this.#gate.admitConnection(connection))
      connection.addEventListener('close', () => this.#forget(connection));
    else this.#links.adoptConnection(connection);
  }

  /** libp2p keeps a record of each peer that has opened a stream, and a stranger can make up any number of ids. */
  #forget({ remotePeer }: Connection): void {
    if (this.#gate.isMember(remotePeer.toString())) return;
    this.#tasks.run('forget a stranger', () => this.#libp2p.peerStore.delete(remotePeer));
  }

  #onDiscovered({ id, multiaddrs }: PeerInfo): void {
    const peer = id.toString() as PeerId;
    if (!this.#members.has(peer) || multiaddrs.length === 0) return;
    const addrs = multiaddrs.map((addr) => multiaddr(addr.toString()).decapsulateCode(P2P_CODE).toString());
    this.#dialer.step({ tag: 'learned', peer, addrs });
  }

  #onUp(link: Link): void {
    const { peer, relay } = link;
    this.#log.info({ peer, relay, addr: link.connection.remoteAddr.toString() }, 'peer connected');
    this.#follow(link);
    this.#emit(this.#connectedHandlers, peer);
    if (relay !== null) this.#emit(this.#relayedHandlers);
  }

  #onReplaced(link: Link, relayed: Link): void {
    this.#log.info({ peer: link.peer, relay: relayed.relay }, 'peer connected directly');
    this.#gossip.leave(relayed.connection);
    this.#follow(link);
    this.#emit(this.#connectedHandlers, link.peer);
    this.#emit(this.#relayedHandlers);
  }

  #follow(link: Link): void {
    const { peer, relay } = link;
    if (relay === null) this.#circuit.offer(link.connection);
    this.#dialer.step({ tag: relay === null ? 'up' : 'relayed', peer });
    this.#detours.step({ tag: 'up', peer });
    this.#watch.identify(link);
  }

  #onDown({ peer, relay }: Link): void {
    this.#log.info({ peer, relay }, 'peer disconnected');
    this.#dialer.step({ tag: 'down', peer });
    this.#detours.step({ tag: 'down', peer, relay });
    this.#emit(this.#disconnectedHandlers, peer);
    if (relay !== null) this.#emit(this.#relayedHandlers);
  }

  #emit<A extends unknown[]>(handlers: readonly ((...args: A) => void)[], ...args: A): void {
    for (const handler of handlers) {
      try {
        handler(...args);
      } catch (err) {
        this.#log.error({ err }, 'mesh handler failed');
      }
    }
  }
}

// https://github.com/multiformats/multiaddr/blob/master/protocols.csv
const P2P_CODE = 421;
