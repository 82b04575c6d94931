import {
  type CircuitRelayService,
  circuitRelayServer,
  circuitRelayTransport,
  RELAY_V2_HOP_CODEC,
} from '@libp2p/circuit-relay-v2';
import type { Connection, Transport } from '@libp2p/interface';
import { multiaddr } from '@multiformats/multiaddr';
import type { PeerId } from '../../../src/ids.ts';
import type { Gate } from './gate.ts';
import { STREAMS_MAX } from './protocols.ts';

type TransportComponents = Parameters<ReturnType<typeof circuitRelayTransport>>[0];
type ServerComponents = Parameters<ReturnType<typeof circuitRelayServer>>[0];
type Reservation = CircuitRelayService['reservations'] extends Iterable<[unknown, infer R]> ? R : never;
/** Private fields of libp2p's relay transport. */
type ReservingTransport = Transport & { readonly reservationStore: { hasReservation: () => boolean } };

/** A peer that supports this protocol can act as a relay. */
export const RELAY_PROTOCOL = RELAY_V2_HOP_CODEC;

/**
 * Connects peers through another member with libp2p's circuit relay. Like direct connections, relayed ones are
 * multiplexed and encrypted end to end.
 * The protocol uses reservations to limit what strangers can demand of a relay. Here a direct link counts as a
 * reservation: the relay records one, with no time or byte limit, when the link comes up. libp2p's usual reservations
 * depend on the clocks of both hosts, and libp2p never retries a relay that once failed to respond.
 * @see https://github.com/libp2p/specs/blob/master/relay/circuit-v2.md
 */
export class Circuit {
  readonly #gate: Gate;
  readonly #offers = new Map<string, AbortController>();
  #dial: ((address: string, signal: AbortSignal) => Promise<unknown>) | null = null;
  #server: CircuitRelayService | null = null;

  constructor(gate: Gate) {
    this.#gate = gate;
  }

  /** Factory for libp2p's `transports` option. */
  createTransport(components: TransportComponents): Transport {
    const create = circuitRelayTransport({
      maxInboundStopStreams: STREAMS_MAX,
      maxOutboundStopStreams: STREAMS_MAX,
    });
    const transport = create(this.#gate.guardComponents(components)) as ReservingTransport;
    transport.reservationStore.hasReservation = () => true;
    const { upgrader } = components;
    this.#dial = (address, signal) => transport.dial(multiaddr(address), { signal, upgrader });
    return transport;
  }

  /** Factory for libp2p's `services` option. */
  createServer(components: ServerComponents): CircuitRelayService {
    const create = circuitRelayServer({
      maxInboundHopStreams: STREAMS_MAX,
      maxOutboundHopStreams: STREAMS_MAX,
      maxOutboundStopStreams: STREAMS_MAX,
    });
    return (this.#server = create(this.#gate.guardComponents(components)));
  }

  /** Relays other members to the peer of this direct connection until the connection closes. */
  offer(connection: Connection): void {
    const controller = new AbortController();
    // The reservation never expires. It ends when the connection closes.
    const signal = Object.assign(controller.signal, { reset: () => undefined, clear: () => undefined });
    const reservation: Reservation = { addr: connection.remoteAddr, expiry: new Date(8.64e15), signal };
    const peer = connection.remotePeer;
    this.#offers.set(peer.toString(), controller);
    this.#server?.reservations.set(peer, reservation);
    connection.addEventListener('close', () => {
      if (this.#offers.get(peer.toString()) === controller) {
        this.#offers.delete(peer.toString());
        this.#server?.reservations.delete(peer);
      }
      controller.abort(new Error('The relay lost its connection'));
    });
  }

  /** Connects to `peer` through `relay`, which must already be connected. */
  async dial(peer: PeerId, relay: PeerId, signal: AbortSignal): Promise<void> {
    // Dial through the transport, because libp2p's `dial` would join a pending direct dial.
    await this.#dial?.(`/p2p/${relay}/p2p-circuit/p2p/${peer}`, signal);
  }
}

/** Returns the member that relays a connection, or null if the connection is direct. */
export function relayOf(connection: Connection): PeerId | null {
  const parts = connection.remoteAddr.toString().split('/p2p-circuit');
  return parts.length < 2 ? null : ((/\/p2p\/([^/]+)$/.exec(parts[0] ?? '')?.[1] ?? '') as PeerId);
}
