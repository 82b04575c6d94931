import type { Duplex } from 'node:stream';
import type { DynoId } from '../../../../src/ids.ts';
import type { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import type { Deadlines, Timed } from '../io/deadlines.ts';
import { eventTime } from '../io/event-time.ts';
import { RequestInput } from './request-input.ts';
import type { Responder, ShortcutResponder } from './responder.ts';
import type { RouterSettings } from '../settings.ts';
import { cut } from '../../../lib/splice.ts';
import type { Receiver, Wire } from '../io/wire.ts';

/** The server that handles the requests of an `Inbound`. */
export interface InboundOwner {
  /** Whether a connection that has carried this many requests may take another. */
  takesMore(requests: number): boolean;
  /** Gets the first look at input that may be a whole request. After null, the input is parsed in full. */
  takeShortcut?(inbound: Inbound, data: Buffer): ShortcutResponder | null;
  /** Returns the responder for a new request, or null if the response has already been sent. */
  onRequest(inbound: Inbound, head: RequestHead): Responder | null;
  /**
   * Returns the error response (latin1) for an invalid request. The connection closes after it.
   * @param mayWait allows returning null, to be called again with more input
   */
  refuse(rejection: Rejection, received: Buffer, mayWait: boolean): string | null;
  onClose(inbound: Inbound): void;
}

export type InboundContext = {
  readonly settings: RouterSettings;
  readonly deadlines: Deadlines;
};

/** Unconsumed input to buffer before pausing. Reading ahead lets us notice a client disconnecting. */
const UNREAD_BYTES_MAX = 64 * 1024;

/** How long to wait for the Host header of an oversized head before rejecting it. */
const REST_OF_HEAD_MS = 1_000;
const NOTHING = Buffer.alloc(0);

/**
 * `head`: waiting for or reading a request head.
 * `body`: passing the body to the responder.
 * `answer`: the request is complete, but the response is not.
 * `discard`: dropping the rest of the body after an early response.
 * `linger`: our side is closed; dropping input so that a reset cannot destroy the response.
 */
type State = 'head' | 'body' | 'answer' | 'discard' | 'linger' | 'closed';

/** The server side of an HTTP connection. Handles requests one at a time, even if they are pipelined. */
export class Inbound implements Timed, Receiver {
  /** A TCP or TLS socket, or an HTTP/2 stream translated to HTTP/1.1, which has no handle and serves one request. */
  readonly #wire: Wire;
  readonly #owner: InboundOwner;
  readonly #context: InboundContext;
  dueAt: number;
  slot = 0;
  connectionSlot = 0;
  #state: State = 'head';
  readonly #input = new RequestInput();
  /** A rejection that is waiting for the rest of the head. */
  #rejection: Rejection | null = null;
  #responder: Responder | null = null;
  /** Number of request heads received on this connection. */
  requests = 0;
  #isBodyWanted = false;
  /** The client has promised to send nothing after this head. */
  #isLastRequest = false;
  #isAdvancing = false;
  /** Limits on discarding input after a response: remaining bytes and deadline (monotonic ms). */
  #dropBytesLeft = 0;
  #dropsUntil = 0;
  #unsentWhenDue = 0;

  constructor(wire: Wire, owner: InboundOwner, context: InboundContext) {
    this.#owner = owner;
    this.#context = context;
    this.dueAt = eventTime() + context.settings.headMs;
    context.deadlines.add(this);
    this.#wire = wire.attach(this);
  }

  get socket(): Duplex {
    return this.#wire.socket;
  }

  /** Whether no request is in progress and all output has been flushed. */
  get isIdle(): boolean {
    return this.#state === 'head' && this.#input.unread === null && this.#wire.unsentBytes === 0;
  }

  /** Whether our side allows another request after the current one. */
  get mayKeepAlive(): boolean {
    return this.#owner.takesMore(this.requests);
  }

  /** Resumes or pauses delivery of the body. Backpressure reaches the client through the socket. */
  wantBody(isWanted: boolean): void {
    this.#isBodyWanted = isWanted;
    if (!isWanted) return;
    this.#wire.resume();
    this.#advance();
  }

  /** Delivers no input until `start` returns. A responder may ask for the body while it is still being constructed. */
  holdInputDuring(start: () => void): void {
    const wasAdvancing = this.#isAdvancing;
    this.#isAdvancing = true;
    start();
    this.#isAdvancing = wasAdvancing;
    this.#advance();
  }

  /** If this returns false, wait for `onClientDrain`. */
  write(data: Buffer | string): boolean {
    return this.#wire.write(data);
  }

  writeBuilt(built: ByteWriter): void {
    this.#wire.writeBuilt(built);
  }

  /** Replaces a shortcut with a responder that has its own timeouts. */
  handOver(responder: Responder): void {
    if (this.#responder !== null) this.#responder = responder;
    this.dueAt = Infinity;
  }

  /** Marks the response as complete, and closes the connection unless `keepsAlive` is set. */
  endResponse(keepsAlive: boolean): void {
    this.#responder = null;
    const now = eventTime();
    const { lingerMs, dropMs, dropBytesMax, keepAliveMs } = this.#context.settings;
    this.#dropBytesLeft = dropBytesMax;
    this.#dropsUntil = now + dropMs;
    if (!keepsAlive) {
      if (this.#isLastRequest && this.#input.unread === null) this.#wire.close();
      else this.#wire.end();
      // A client that did not expect the close may send more requests. Closing now would reset unread responses.
      const isSurprise = this.#state === 'answer' && !this.mayKeepAlive;
      this.#enter('linger', now + (isSurprise ? keepAliveMs : lingerMs));
    } else if (this.#state === 'answer') this.#enter('head', now + keepAliveMs);
    else this.#enter('discard', now + lingerMs);
    this.#wire.resume();
    this.#advance();
  }

  /** Takes no further request, and leaves it to the client to close the connection. */
  ignoreInput(): void {
    const { dropMs, dropBytesMax } = this.#context.settings;
    this.#dropBytesLeft = dropBytesMax;
    this.#enter('linger', eventTime() + dropMs);
    this.#wire.resume();
  }

  /** Aborts the connection so that the client can tell the response is incomplete. */
  destroy(): void {
    this.#responder = null;
    this.#wire.abort();
  }

  /** Resets the connection, for a response whose normal end is a close. */
  cut(): void {
    this.#wire.flush();
    cut(this.#wire.socket);
  }

  /** Hands the socket to a tunnel, with any bytes received after the request. */
  detach(): { readonly socket: Duplex; readonly rest: Buffer | null } {
    const rest = this.#input.keep();
    this.#input.unread = null;
    this.#responder = null;
    this.#enter('closed', Infinity);
    this.#context.deadlines.delete(this);
    this.#wire.release().once('close', () => this.onClose());
    return { socket: this.#wire.socket, rest };
  }

  onDue(): void {
    if (this.#rejection !== null) return this.#refuse(this.#rejection, false);
    if (this.#isAnswering()) return this.#responder?.onOverdue?.();
    const unsent = this.#wire.unsentBytes;
    // Do not cut off a slow client that is still reading the end of its response.
    if (unsent > 0 && unsent !== this.#unsentWhenDue) {
      this.#unsentWhenDue = unsent;
      this.dueAt = eventTime() + this.#context.settings.idleMs;
    } else this.destroy();
  }

  makeWay(dyno: DynoId): void {
    this.#responder?.onMakeWay?.(dyno);
  }

  onData(data: Buffer): void {
    if (this.#state === 'linger') return this.#drop(data);
    if (this.#takeShortcut(data)) return;
    this.#input.push(data);
    this.#advance();
    this.#input.keep();
    // The next read of a fast upload would only be copied, and then pause.
    if (data.length > UNREAD_BYTES_MAX && this.#state === 'body' && !this.#isBodyWanted) this.#wire.pause();
  }

  onDrain(): void {
    if (this.#state !== 'head') return this.#responder?.onClientDrain();
    this.#wire.resume();
    this.#advance();
  }

  onEnd(): void {
    if (this.#rejection !== null) return this.#refuse(this.#rejection, false);
    // A half-close looks the same as a client that has left.
    const responder = this.#responder;
    this.destroy();
    responder?.onGone();
  }

  onClose(): void {
    const responder = this.#responder;
    this.#responder = null;
    this.#state = 'closed';
    this.#context.deadlines.delete(this);
    this.#owner.onClose(this);
    responder?.onGone();
  }

  #takeShortcut(data: Buffer): boolean {
    if (this.#state !== 'head' || this.#input.unread !== null || this.#isAdvancing || this.#wire.isFull)
      return false;
    const shortcut = this.#owner.takeShortcut?.(this, data) ?? null;
    if (shortcut === null) return false;
    this.#responder = shortcut;
    this.#isLastRequest = shortcut.closes;
    this.requests += 1;
    this.#enter('answer', eventTime() + this.#context.settings.firstByteMs);
    return true;
  }

  /** Processes as much buffered input as possible. */
  #advance(): void {
    if (this.#isAdvancing) return; // A synchronous responder re-enters from the loop below.
    this.#isAdvancing = true;
    while (this.#input.unread !== null && this.#step());
    this.#isAdvancing = false;
    if ((this.#input.unread?.length ?? 0) > UNREAD_BYTES_MAX && !this.#readsOn()) this.#wire.pause();
  }

  /** Whether input is consumed as soon as it arrives. */
  #readsOn(): boolean {
    if (this.#state === 'head') return !this.#wire.isFull;
    return this.#state === 'body' && this.#isBodyWanted;
  }

  /** @returns whether another step can make progress */
  #step(): boolean {
    switch (this.#state) {
      case 'head':
        // Responses would pile up in memory for a client that pipelines requests and reads nothing.
        return !this.#wire.isFull && this.#readHead();
      case 'body':
        return this.#isBodyWanted && this.#readBody();
      case 'discard':
        return this.#readBody();
      case 'answer':
        return false;
      case 'linger':
      case 'closed':
        this.#input.unread = null;
    }
    return false;
  }

  #readHead(): boolean {
    const head = this.#rejection ?? this.#input.takeHead();
    if (head === null) {
      // Further bytes do not extend the head timeout.
      this.dueAt = Math.min(this.dueAt, eventTime() + this.#context.settings.headMs);
      return false;
    }
    if (head.tag === 'rejected') {
      this.#refuse(head, true);
      return this.#rejection === null;
    }
    this.#isBodyWanted = false;
    this.#isLastRequest = head.body === 0 && head.connection.includes('close');
    this.requests += 1;
    this.#state = head.body === 0 ? 'answer' : 'body';
    this.#responder = this.#owner.onRequest(this, head);
    // The responder may have finished synchronously.
    if (!this.#isAnswering()) this.#responder = null;
    return true;
  }

  #refuse(rejection: Rejection, mayWait: boolean): void {
    const answer = this.#owner.refuse(rejection, this.#input.unread ?? NOTHING, mayWait);
    if (answer === null) {
      if (this.#rejection === null) this.dueAt = eventTime() + REST_OF_HEAD_MS;
      this.#rejection = rejection;
      return;
    }
    this.#rejection = null;
    this.write(answer);
    this.endResponse(false);
  }

  #isAnswering(): boolean {
    return this.#state === 'answer' || this.#state === 'body';
  }

  #readBody(): boolean {
    const chunk = this.#input.takeBody();
    if (chunk === null) {
      if (this.#state === 'discard') this.endResponse(false);
      else this.#responder?.onBadBody();
      return false;
    }
    if (this.#state === 'discard') this.#drop(chunk);
    else this.#responder?.onBody(chunk);
    if (!this.#input.isInBody) this.#endBody();
    return true;
  }

  #endBody(): void {
    if (this.#state === 'body') {
      this.#state = 'answer';
      this.#responder?.onBodyEnd();
    } else if (this.#state === 'discard')
      this.#enter('head', eventTime() + this.#context.settings.keepAliveMs);
  }

  /**
   * Discards input after a response. Many clients read nothing until they have sent everything, and closing now would
   * reset the connection and lose the response. At the byte limit we stop reading, and the client has `lingerMs` to
   * read the response.
   */
  #drop(chunk: Buffer): void {
    const { lingerMs } = this.#context.settings;
    this.#dropBytesLeft -= chunk.length;
    this.dueAt = Math.max(this.dueAt, Math.min(eventTime() + lingerMs, this.#dropsUntil));
    if (this.#dropBytesLeft > 0) return;
    this.#wire.end();
    this.#wire.pause();
    this.#state = 'linger';
  }

  #enter(state: State, dueAt: number): void {
    this.#state = state;
    this.dueAt = dueAt;
  }
}
