import type { Connection, ConnectionGater, Stream, StreamHandler } from '@libp2p/interface';
import type { PeerId } from '../../../src/ids.ts';
import { Counter } from '../../lib/counter.ts';
import { abortQuietly } from './abort.ts';

/** Maximum total connections with strangers (non-members). Further ones are rejected right after the handshake. */
const STRANGERS_MAX = 16;
/** A stranger's connection is closed after this time. */
const STRANGER_MS = 60_000;

type Registrar = {
  handle(protocol: string, handler: StreamHandler, options?: Record<string, unknown>): Promise<void>;
};

/**
 * Restricts the mesh to members. The connection gater rejects strangers after the handshake, except for a few that may
 * want to join, and each guarded handler checks membership again.
 * A stranger's connection is never promoted. A newly admitted peer reconnects, so handlers never see a partly trusted
 * connection.
 */
export class Gate {
  #members: ReadonlySet<string> = new Set();
  /** Peers that we are joining through, with the number of pending calls for each. */
  readonly #joinTargets = new Counter<string>();
  readonly #strangers = new Map<string, NodeJS.Timeout | null>();

  setMembers(members: Iterable<PeerId>): void {
    this.#members = new Set(members);
  }

  isMember(peer: string): boolean {
    return this.#members.has(peer);
  }

  /** Whether this connection may use the members-only protocols. */
  admits(connection: Connection): boolean {
    return this.isMember(connection.remotePeer.toString()) && !this.#strangers.has(connection.id);
  }

  /** Allows dialling a non-member until the result is disposed. */
  allowDial(peer: string): Disposable {
    return this.#joinTargets.hold(peer);
  }

  /** Call for each new connection before handling its streams. Returns true if the remote peer is a stranger. */
  admitConnection(connection: Connection): boolean {
    if (this.isMember(connection.remotePeer.toString())) return false;
    // Outbound connections are our own join requests, which have their own timeout.
    const deadline =
      connection.direction === 'inbound'
        ? setTimeout(() => abortQuietly(connection, 'A non-member did not join in time'), STRANGER_MS).unref()
        : null;
    this.#strangers.set(connection.id, deadline);
    connection.addEventListener('close', () => {
      clearTimeout(deadline ?? undefined);
      this.#strangers.delete(connection.id);
    });
    return true;
  }

  connectionGater(): ConnectionGater {
    const isForeign = (peer: { toString(): string }): boolean =>
      !this.isMember(peer.toString()) && this.#joinTargets.get(peer.toString()) === 0;
    const isOneTooMany = (peer: { toString(): string }): boolean =>
      isForeign(peer) && this.#strangers.size >= STRANGERS_MAX;
    return {
      denyDialPeer: isForeign,
      denyOutboundEncryptedConnection: isForeign,
      denyInboundEncryptedConnection: isOneTooMany,
      // Many can pass the first check and then wait, because they count only once they have chosen a muxer.
      denyInboundUpgradedConnection: isOneTooMany,
      // Members need no reservation (see circuit.ts), and strangers are never relayed.
      denyInboundRelayReservation: () => true,
      denyOutboundRelayedConnection: (from, to) =>
        !this.isMember(from.toString()) || !this.isMember(to.toString()),
      denyInboundRelayedConnection: (_relay, from) => !this.isMember(from.toString()),
    };
  }

  /** Wraps a handler so that only members can reach it. */
  guard(handler: StreamHandler): StreamHandler {
    return (stream: Stream, connection: Connection) => {
      if (this.admits(connection)) return handler(stream, connection);
      abortQuietly(stream, 'This peer is not a member');
      return undefined;
    };
  }

  /**
   * Wraps a libp2p service's components so that every handler it registers is guarded. libp2p's `use(protocol,
   * middleware)` would leave open any protocol that a later version of the service adds.
   */
  guardComponents<C extends { readonly registrar: object }>(components: C): C {
    const guard = this.guard.bind(this);
    const registrar = new Proxy(components.registrar as Registrar, {
      get(target, name) {
        if (name === 'handle') {
          const handle: Registrar['handle'] = (protocol, handler, options) =>
            target.handle(protocol, guard(handler), options);
          return handle;
        }
        const value: unknown = Reflect.get(target, name);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    return new Proxy(components, {
      get: (target, name) => (name === 'registrar' ? registrar : (Reflect.get(target, name) as unknown)),
    });
  }
}
