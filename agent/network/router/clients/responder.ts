import type { DynoId } from '../../../../src/ids.ts';

/** Handles one request. Receives its body and the client connection's events. */
export interface Responder {
  /** `chunk` is valid only during this call. See `keep`. */
  onBody(chunk: Buffer): void;
  onBodyEnd(): void;
  /** The body's framing is invalid. No more of it will be delivered. */
  onBadBody(): void;
  /** More of the response may be written. */
  onClientDrain(): void;
  /** The client disconnected, so no response can be sent. */
  onGone(): void;
  /** The time for the response's first byte has run out. A responder without this method has its own timeouts. */
  onOverdue?(): void;
  /** See `Timed`. Only for a responder without its own timeouts. */
  onMakeWay?(dyno: DynoId): void;
}

/** Handles a request that was never parsed in full. */
export interface ShortcutResponder extends Responder {
  /** The client asked to close the connection. */
  readonly closes: boolean;
}
