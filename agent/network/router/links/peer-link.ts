import type { TLSSocket } from 'node:tls';
import type { PeerId } from '../../../../src/ids.ts';
import type { Place } from '../../../../src/place.ts';
import type { Timed } from '../io/deadlines.ts';
import { wireOf, type Receiver } from '../io/wire.ts';

/** A path to another peer's router: a direct address, or a relay through the mesh. */
export type Way = Place | 'relay';

/** A connection that has just been opened. */
export type Dialled = {
  readonly socket: TLSSocket;
  readonly way: Way;
  /** Time to connect and complete the handshake: at least two round trips. */
  readonly tookMs: number;
};

export function isSameWay(a: Way, b: Way): boolean {
  if (a === 'relay' || b === 'relay') return a === b;
  return a.host === b.host && a.port === b.port;
}

/** A reusable connection to another peer's router. Carries one request at a time. */
export class PeerLink implements Timed, Receiver {
  /** When to close the link if it is still idle, in monotonic ms. */
  dueAt = Infinity;
  /** The link has been idle in the pool, where it may have died unnoticed. */
  isReused = false;
  /** Requests sent on this link. The far router compares its own count to tell whether one arrived. */
  requests = 0;
  /** This link's path stopped responding, so inquiries about it may use any path. */
  isCut = false;
  readonly socket: TLSSocket;
  readonly peer: PeerId;
  readonly way: Way;
  /** How long the link took to open. Used to extend inquiry timeouts on slow paths. */
  readonly dialMs: number;
  #onSpent: ((link: PeerLink) => void) | null = null;

  constructor(peer: PeerId, { socket, way, tookMs }: Dialled) {
    this.socket = socket;
    this.peer = peer;
    this.way = way;
    this.dialMs = tookMs;
  }

  /**
   * Marks the link as idle.
   * @param onSpent called once if the link closes before it is reused
   */
  rest(onSpent: (link: PeerLink) => void): void {
    this.isReused = true;
    this.#onSpent = onSpent;
    wireOf(this.socket).attach(this);
  }

  /** Identifies the link. Both ends derive the same id from the TLS Finished message. */
  get id(): string {
    return linkId(this.socket.getFinished());
  }

  /** Marks the link as in use. The caller must attach to its wire, or release it. */
  wake(): void {
    this.#onSpent = null;
  }

  /** Data on an idle link is a protocol error. */
  onData(): void {
    this.onDue();
  }

  onEnd(): void {
    this.onDue();
  }

  onClose(): void {
    this.onDue();
  }

  onDrain(): void {
    // An idle link has nothing to write.
  }

  onDue(): void {
    const onSpent = this.#onSpent;
    this.wake();
    wireOf(this.socket).destroy();
    onSpent?.(this);
  }
}

/** @param finished the TLS Finished message sent by the dialling side */
export function linkId(finished: Buffer | undefined): string {
  return finished?.toString('hex', 0, ID_BYTES) ?? '';
}

const ID_BYTES = 12;
