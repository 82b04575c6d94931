import { randomUUID } from 'node:crypto';
import type { Connection, Stream } from '@libp2p/interface';
import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { abortQuietly } from './abort.ts';
import { relayOf } from './circuit.ts';
import { Control } from './control.ts';
import { hasLostAddress } from './local-address.ts';
import { PROTOCOL, SETUP_MS, STREAMS_MAX } from './protocols.ts';
import { travelMs } from '../../../src/hosts/membership/timing.ts';

/** A link is pinged after `QUIET_MS` without input and closed after `SILENT_MS`. */
const QUIET_MS = 20_000;
const SILENT_MS = 30_000;
/** Ping timeout when a link is challenged or a second connection could replace it. */
const CHALLENGE_MS = 3_000;

/** The control stream between two peers, and the connection that all their other streams use. */
export type Link = {
  readonly peer: PeerId;
  readonly connection: Connection;
  readonly control: Control;
  /** The relaying member, or null for a direct link. */
  readonly relay: PeerId | null;
};

type Candidate = Link & {
  session: string | null;
  isPinged: boolean;
  /** When a direct link replaced this one, in monotonic ms. The connection stays open for its remaining streams. */
  replacedAt: number | null;
};

export type LinkHandlers = {
  distanceMs(peer: PeerId): number;
  onUp(link: Link): void;
  /** A direct link replaced a relayed one without disconnecting the peer. */
  onReplaced(link: Link, relayed: Link): void;
  onDown(link: Link): void;
  onMessage(from: PeerId, message: Uint8Array): void;
  /** A member rejected us as a stranger. The connection is closed when the promise resolves. */
  onRefused(connection: Connection): Promise<void>;
  /** A direct connection closed, whether or not it was a link. */
  onConnectionClosed(peer: PeerId): void;
};

/**
 * Keeps at most one link per peer. The dialling side opens a control stream, and both sides send `hello`. Only the peer
 * with the lower id chooses which connection becomes the link. If both peers chose, even by the rule "keep the one that
 * the lower id dialled", simultaneous dials could close both connections.
 * An existing link is kept if it answers a ping, with two exceptions. A `hello` with a different session means that the
 * remote process restarted, so the old link is stale. A direct connection replaces a relayed one, which stays open
 * until its streams end.
 */
export class Links {
  readonly #self: PeerId;
  readonly #session = randomUUID();
  readonly #handlers: LinkHandlers;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #links = new Map<PeerId, Candidate>();
  /** Connections that carry a control stream, by connection id: links and those that may become one. */
  readonly #candidates = new Map<string, Candidate>();

  constructor(self: PeerId, handlers: LinkHandlers, tasks: Tasks, log: Logger) {
    this.#self = self;
    this.#handlers = handlers;
    this.#tasks = tasks;
    this.#log = log;
  }

  get(peer: PeerId): Link | undefined {
    return this.#links.get(peer);
  }

  all(): readonly Link[] {
    return [...this.#links.values()];
  }

  /** Tracks a member's new connection and closes it unless it becomes a link within `SETUP_MS`. */
  adoptConnection(connection: Connection): void {
    const peer = connection.remotePeer.toString() as PeerId;
    const deadline = setTimeout(() => this.#giveUp(connection, peer), SETUP_MS).unref();
    connection.addEventListener('close', () => {
      clearTimeout(deadline);
      if (relayOf(connection) === null) this.#handlers.onConnectionClosed(peer);
    });
    if (connection.direction !== 'outbound') return;
    this.#tasks.run('open control stream', async () => {
      try {
        const stream = await connection.newStream(PROTOCOL.control, {
          signal: AbortSignal.timeout(SETUP_MS),
          maxOutboundStreams: STREAMS_MAX,
        });
        this.#candidate(stream, connection).control.hello(this.#session);
      } catch (err) {
        // The remote peer is shutting down or does not know yet that we are a member. The dialer will retry.
        this.#log.debug({ peer, err }, 'control stream refused');
        abortQuietly(connection, 'No control stream');
      }
    });
  }

  /** Handles the control protocol, which only members can reach. */
  handleControl(stream: Stream, connection: Connection): void {
    if (connection.direction !== 'inbound' || this.#candidates.has(connection.id)) {
      abortQuietly(stream, 'Only the dialling side may open a control stream, once per connection');
      return;
    }
    this.#candidate(stream, connection);
  }

  /** Closes the link and all candidate connections to this peer. */
  drop(peer: PeerId, reason: string): void {
    for (const candidate of this.#candidates.values())
      if (candidate.peer === peer) this.#retire(candidate, reason);
  }

  /** Closes the link unless it answers a ping. Used when other members hear from this peer but we do not. */
  async challenge(peer: PeerId): Promise<void> {
    const link = this.#links.get(peer);
    if (link === undefined || link.isPinged) return;
    link.isPinged = true;
    const isAlive = await this.#answers(link);
    link.isPinged = false;
    if (!isAlive && this.#links.get(peer) === link) {
      this.#log.warn({ peer }, 'closing unresponsive link to a peer that others can reach');
      this.#retire(link, 'The link did not answer a ping');
    }
  }

  /** Pings quiet links and closes unresponsive ones. Call every few seconds. */
  checkSilence(now: number): void {
    for (const candidate of this.#candidates.values())
      if (isOver(candidate, now)) this.#retire(candidate, 'A direct connection replaced it');
    for (const link of this.#links.values()) {
      const quietMs = now - link.control.receivedAt;
      if (quietMs < QUIET_MS) {
        link.isPinged = false;
      } else if (!link.isPinged) {
        link.isPinged = true;
        link.control.ping();
      } else if (quietMs >= SILENT_MS) {
        this.#log.warn({ peer: link.peer, quietMs: Math.round(quietMs) }, 'closing unresponsive link');
        this.#retire(link, 'The link stopped responding');
      }
    }
  }

  /** Closes connections whose local address is gone. They would otherwise take 30 s to time out. */
  dropStranded(): void {
    for (const candidate of this.#candidates.values())
      if (hasLostAddress(candidate.connection)) this.#retire(candidate, 'This host lost the address');
  }

  #answers({ peer, control }: Link): Promise<boolean> {
    return control.isAlive(CHALLENGE_MS + travelMs(this.#handlers.distanceMs(peer), 1));
  }

  #candidate(stream: Stream, connection: Connection): Candidate {
    const peer = connection.remotePeer.toString() as PeerId;
    const candidate: Candidate = {
      peer,
      connection,
      relay: relayOf(connection),
      session: null,
      isPinged: false,
      replacedAt: null,
      control: new Control(stream, {
        onHello: (session) => this.#onHello(candidate, session),
        onUse: () => {
          if (peer < this.#self && candidate.session !== null) this.#promote(candidate);
        },
        onMessage: (message) => {
          const counts = this.#links.get(peer) === candidate || candidate.replacedAt !== null;
          if (counts) this.#deliver(peer, message);
        },
        onClose: () => {
          const isRefused = candidate.session === null && connection.direction === 'outbound';
          if (isRefused && connection.status === 'open') this.#onRefused(candidate);
          else this.#retire(candidate, 'The control stream closed');
        },
      }),
    };
    this.#candidates.set(connection.id, candidate);
    return candidate;
  }

  #onRefused(candidate: Candidate): void {
    const { connection } = candidate;
    this.#tasks.run('learn why a link was refused', async () => {
      await this.#handlers.onRefused(connection);
      this.#retire(candidate, 'The control stream was refused');
    });
  }

  #onHello(candidate: Candidate, session: string): void {
    if (candidate.session !== null) return;
    candidate.session = session;
    if (candidate.connection.direction === 'inbound') candidate.control.hello(this.#session);
    if (this.#self < candidate.peer) this.#tasks.run('choose link', () => this.#choose(candidate));
  }

  /** Chooses between the candidate and the current link. Runs only on the peer with the lower id. */
  async #choose(candidate: Candidate): Promise<void> {
    const current = this.#links.get(candidate.peer);
    if (current !== undefined && current.session === candidate.session && !isShorter(candidate, current)) {
      const isAlive = await this.#answers(current);
      if (isAlive && this.#links.get(candidate.peer) === current) {
        this.#retire(candidate, 'A link to this peer already exists');
        return;
      }
    }
    if (this.#candidates.get(candidate.connection.id) !== candidate) return;
    candidate.control.use();
    this.#promote(candidate);
  }

  #promote(candidate: Candidate): void {
    const current = this.#links.get(candidate.peer);
    if (current === candidate) return;
    if (current?.session === candidate.session && isShorter(candidate, current)) {
      current.replacedAt = performance.now();
      this.#links.set(candidate.peer, candidate);
      this.#handlers.onReplaced(candidate, current);
      return;
    }
    if (current !== undefined) this.#retire(current, 'A newer connection replaced it');
    this.#links.set(candidate.peer, candidate);
    this.#handlers.onUp(candidate);
  }

  #retire(candidate: Candidate, reason: string): void {
    const { peer, connection } = candidate;
    if (this.#candidates.get(connection.id) !== candidate) return;
    this.#candidates.delete(connection.id);
    const wasLink = this.#links.get(peer) === candidate;
    if (wasLink) this.#links.delete(peer);
    candidate.control.abort(new Error(reason));
    abortQuietly(connection, reason);
    if (wasLink) this.#handlers.onDown(candidate);
  }

  #giveUp(connection: Connection, peer: PeerId): void {
    if (this.#links.get(peer)?.connection === connection) return;
    if (this.#candidates.get(connection.id)?.replacedAt != null) return;
    // A member that missed the response to its join request sends it again. gate.ts limits such connections.
    if (connection.streams.some(({ protocol }) => protocol === PROTOCOL.join)) return;
    this.#log.debug({ peer }, 'connection did not become a link');
    abortQuietly(connection, 'The connection did not become a link');
  }

  #deliver(peer: PeerId, message: Uint8Array): void {
    try {
      this.#handlers.onMessage(peer, message);
    } catch (err) {
      this.#log.error({ peer, err }, 'frame handler failed');
    }
  }
}

function isShorter(link: Link, than: Link): boolean {
  return link.relay === null && than.relay !== null;
}

/** Whether a replaced link can be closed: frames in flight have had time to arrive, and no service streams remain. */
function isOver({ replacedAt, connection }: Candidate, now: number): boolean {
  if (replacedAt === null || now - replacedAt < CHALLENGE_MS) return false;
  return !connection.streams.some(({ protocol }) => protocol === PROTOCOL.service);
}
