import type { Duplex } from 'node:stream';
import type { PeerId } from '../ids.ts';
import type { Vector } from '../ledger/author-logs.ts';
import type { PortState } from '../hosts/membership/types.ts';

/** The other end of a link to a peer. */
export type LinkEnd = {
  readonly host: string;
  /** Null for an inbound connection, whose source port is not the peer's listening port. */
  readonly port: number | null;
  /** Whether `host` is a local address, or is on the same wired or wireless network as this host. */
  readonly isOnLan?: boolean;
};

/** A request for admission. The member that was dialled checks it and responds on the encrypted join stream. */
export type JoinRequest = {
  readonly peer: PeerId;
  readonly invite: string;
  readonly secret: string;
  readonly name: string;
  /** A joiner that does not say is too old. */
  readonly format?: number;
};

/** Everything that a joining peer needs to become a member. Later ops arrive through anti-entropy. */
export type JoinGrant = {
  readonly cluster: string;
  readonly members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[];
  /** Data keys by id. They are never stored in the ledger. */
  readonly keys: Readonly<Record<string, string>>;
  /** The whole ledger at this moment, as stored bytes in per-author order. Empty if `ledger` is set. */
  readonly ops: readonly Uint8Array[];
  /** Describes a long ledger, which the peer must stream before it starts. */
  readonly ledger?: { readonly inviter: PeerId; readonly heights: Vector };
};

/** Peers that disagree about each other's membership settle it by exchanging signed membership ops. */
export type StandingHandler = {
  /** The membership ops about this peer and `peer`. Empty if the ledger has never mentioned `peer`. */
  show(peer: PeerId): Promise<readonly Uint8Array[]>;
  take(from: PeerId, ops: readonly Uint8Array[]): void;
};

/**
 * The cluster network. Frames use one long-lived control stream per peer, with credit-based flow control. They arrive
 * in order, but may be lost if the connection breaks.
 */
export interface Mesh extends AsyncDisposable {
  readonly self: PeerId;
  /** This peer's advertised multiaddrs, without the peer id. */
  addrs(): readonly string[];
  /** The remote end of the link to a peer. Null if there is no link or it is relayed. */
  linkEnd(peer: PeerId): LinkEnd | null;
  /** Call when this host's addresses change. Links broken by the change are replaced immediately. */
  moved(): void;
  /** Sets the members and their last known addresses. They are redialled indefinitely; all other peers are refused. */
  setMembers(members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[]): void;
  /** A peer's name for messages. Until `useNames` is called, this is its id. */
  nameOf(peer: PeerId): string;
  useNames(nameOf: (peer: PeerId) => string): void;
  /** The round trip that timeouts must allow for; see `travelMs`. Until `useDistances` is called, this is 0. */
  distanceMs(peer: PeerId): number;
  useDistances(distanceMs: (peer: PeerId) => number): void;
  isConnected(peer: PeerId): boolean;
  connected(): readonly PeerId[];
  onConnected(handler: (peer: PeerId) => void): void;
  onDisconnected(handler: (peer: PeerId) => void): void;
  /** Maps each member that is only reachable through a relay to that relay. These members count as connected. */
  relayed(): Readonly<Record<PeerId, PeerId>>;
  onRelayed(handler: () => void): void;
  /**
   * Tests the link to a peer that only others can hear. Closes it if there is no response, so another route is tried.
   */
  challenge(peer: PeerId): void;
  /** Queues a frame (at most 1 MiB) on the control stream; false when not connected or its bounded queue is full. */
  send(to: PeerId, frame: Uint8Array): boolean;
  onFrame(handler: (from: PeerId, frame: Uint8Array) => void): void;
  /** Gossips up to 16 KiB to all subscribed members. Delivery is not guaranteed, so use it only as an optimization. */
  publish(topic: string, data: Uint8Array): void;
  subscribe(topic: string, handler: (from: PeerId, data: Uint8Array) => void): () => void;
  hasSubscribers(topic: string): boolean;
  /**
   * Opens a byte stream with backpressure to another peer's service. Without a link, rejects with `unavailable`
   * immediately so that the caller can try another peer. Also rejects if `signal` aborts before the stream opens.
   */
  open(to: PeerId, service: string, signal: AbortSignal): Promise<Duplex>;
  /** If the handler throws or returns a promise that rejects, the mesh logs the error. */
  serve(service: string, handler: (channel: Duplex, from: PeerId) => unknown): void;
  /** Checks whether a TCP port is open. `refused` proves that nothing is listening. */
  probePort(host: string, port: number, timeoutMs: number): Promise<PortState>;
  /** Handles join requests, which non-members may send. The handler refuses one by throwing a PlatformError. */
  onJoin(handler: (request: JoinRequest) => Promise<JoinGrant>): void;
  /** Handles membership checks from non-members, and from members that do not recognize this peer. */
  onStanding(handler: StandingHandler): void;
  /** Passes a non-member's membership ops to that handler, and shows it none. Rejects if it cannot be reached. */
  hearStanding(peer: PeerId, addrs: readonly string[], signal: AbortSignal): Promise<void>;
  /** Calls `handler` when dialling has failed for every known address of a member. */
  onMissed(handler: (peer: PeerId) => void): void;
  /** Requests admission from the member at `addrs` (multiaddrs with peer id). */
  join(addrs: readonly string[], request: Omit<JoinRequest, 'peer'>, signal: AbortSignal): Promise<JoinGrant>;
  /** Closes the connection to a peer that is no longer a member. */
  drop(peer: PeerId): void;
}
