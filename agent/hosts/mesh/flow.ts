import type { Stream } from '@libp2p/interface';
import { asError } from '../../../src/errors.ts';
import type { LinkPace, Piece } from '../../../src/lib/limits/link-pace.ts';
import { abortQuietly } from './abort.ts';
import { DATA_BYTES_MAX, FRAME, FrameReader, HEADER_BYTES, writeHeader } from './frames.ts';
import { StreamWindow } from './stream-window.ts';

export type FlowHandlers = {
  /** Receives data in order. Call `consumed` to return the credit once the bytes are no longer buffered. */
  onData(chunk: Uint8Array): void;
  onNote(note: Uint8Array): void;
  /** The other side will send no more data. */
  onEnd(): void;
  /** Called once, with null if both sides ended normally. */
  onClose(error: Error | null): void;
};

type Queued = { readonly chunk: Uint8Array; readonly done: (() => void) | undefined };

const CLOSE_MS = 10_000;

/**
 * A byte stream with reliable backpressure on top of a libp2p stream. libp2p's `for await` buffers without limit.
 * The receiver is never paused. Instead, the sender spends credit (initially `windowBytes`), and the receiver
 * returns it as it consumes data. Each side finishes with an `end` frame and leaves the stream open, because it must
 * still return credit.
 *
 * A paced flow ends each piece with a `ping`. The `pong` comes on arrival, so a slow reader does not pass for a full link.
 */
export class Flow {
  readonly #stream: Stream;
  readonly #handlers: FlowHandlers;
  readonly #windowBytes: number;
  readonly #reader: FrameReader;
  readonly #streamWindow = new StreamWindow();
  #queue: Queued[] = [];
  /**
   * Index of the next chunk to send, and how many of its bytes are sent. Avoids `shift`, which is slow on a long queue.
   */
  #head = 0;
  #sentOfHead = 0;
  #queuedBytes = 0;
  #credit: number;
  #allowance: number;
  #owed = 0;
  #isPumpDue = false;
  #end: 'open' | 'queued' | 'sent' = 'open';
  #endSent: (() => void) | undefined;
  #remoteEnded = false;
  #isClosed = false;
  #pace: LinkPace | null = null;
  /** Those that wait for their `pong`, oldest first. */
  readonly #pieces: { readonly pace: LinkPace; readonly piece: Piece }[] = [];
  #bytesSincePing = 0;
  /** When bytes last arrived, in monotonic ms. */
  receivedAt = performance.now();

  /** @param windowBytes must be the same on both sides */
  constructor(stream: Stream, windowBytes: number, handlers: FlowHandlers) {
    this.#stream = stream;
    this.#handlers = handlers;
    this.#windowBytes = windowBytes;
    this.#credit = windowBytes;
    this.#allowance = windowBytes;
    this.#reader = new FrameReader({
      onData: (chunk) => this.#receive(chunk),
      onFrame: (type, payload) => this.#receiveFrame(type, payload),
    });
    stream.addEventListener('drain', () => this.#schedulePump());
    stream.addEventListener('close', (event) => this.#onStreamClosed(event.error));
    stream.addEventListener('remoteCloseWrite', () => {
      if (!this.#remoteEnded) this.abort(new Error('The other side closed the stream early'));
    });
    stream.addEventListener('message', (event) => this.#onMessage(event.data));
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** With null, only credit limits the flow. */
  setPace(pace: LinkPace | null): void {
    this.#pace = pace;
    if (this.#queuedBytes > 0) this.#schedulePump();
  }

  /** Queues bytes and calls `done` once they are copied out of `chunk`. The caller must limit how much it queues. */
  write(chunk: Uint8Array, done?: () => void): void {
    if (this.#isClosed || this.#end !== 'open') return;
    if (chunk.length === 0) {
      if (done !== undefined) queueMicrotask(done);
      return;
    }
    this.#queue.push({ chunk, done });
    this.#queuedBytes += chunk.length;
    this.#schedulePump();
  }

  /** Sends a small out-of-band record immediately, without spending credit. */
  note(payload: Uint8Array): void {
    this.#send(FRAME.note, payload);
  }

  /** Ends this direction once the queued data is sent. */
  end(done?: () => void): void {
    if (this.#end !== 'open') return;
    this.#end = 'queued';
    this.#endSent = done;
    this.#schedulePump();
  }

  /** Returns credit to the sender in batches of at least a quarter of the window. */
  consumed(bytes: number): void {
    this.#owed += bytes;
    if (this.#owed < this.#windowBytes / 4 || this.#isClosed || this.#remoteEnded) return;
    const payload = new Uint8Array(4);
    new DataView(payload.buffer).setUint32(0, this.#owed);
    this.#allowance += this.#owed;
    this.#owed = 0;
    this.#send(FRAME.credit, payload);
  }

  /** Resets the stream immediately in both directions. */
  abort(error: Error): void {
    if (this.#isClosed) return;
    abortQuietly(this.#stream, error);
    this.#closed(error);
  }

  #schedulePump(): void {
    if (this.#isPumpDue || this.#isClosed) return;
    this.#isPumpDue = true;
    // Combine the writes of one tick into one frame.
    queueMicrotask(() => {
      this.#isPumpDue = false;
      this.#pump();
    });
  }

  #pump(): void {
    while (!this.#isClosed && this.#queuedBytes > 0 && this.#credit > 0 && !this.#stream.writableNeedsDrain) {
      // Each flow may have one piece under way, so a small round never waits for another flow's bulk data.
      if (this.#pace?.hasRoom === false && this.#pieces.length > 0) break;
      // yamux delivers only whole messages, so on a slow link a large one would look like silence.
      const bytes = Math.min(
        this.#queuedBytes,
        this.#credit,
        this.#pace?.pieceBytes ?? Infinity,
        DATA_BYTES_MAX,
      );
      const hasPing = this.#pace !== null && this.#countTowardsPiece(this.#pace, bytes);
      const framedBytes = HEADER_BYTES + bytes;
      const message = Buffer.allocUnsafe(framedBytes + (hasPing ? HEADER_BYTES : 0));
      if (hasPing) writeHeader(message.subarray(framedBytes), FRAME.ping, 0);
      const done: (() => void)[] = [];
      this.#fill(message.subarray(0, framedBytes), done);
      this.#credit -= bytes;
      if (!this.#sendRaw(message)) return;
      for (const callback of done) callback();
    }
    if (this.#end === 'queued' && this.#queuedBytes === 0 && !this.#isClosed) {
      this.#end = 'sent';
      if (!this.#send(FRAME.end, new Uint8Array(0))) return;
      this.#endSent?.();
      this.#closeWhenBothEnded();
    }
  }

  /** Returns whether these bytes complete a piece. */
  #countTowardsPiece(pace: LinkPace, bytes: number): boolean {
    this.#bytesSincePing += bytes;
    if (this.#bytesSincePing < pace.pieceBytes) return false;
    this.#pieces.push({ pace, piece: pace.send(this.#bytesSincePing, performance.now()) });
    this.#bytesSincePing = 0;
    return true;
  }

  /** Makes a data frame from the queue's first bytes. Adds the callbacks of fully copied chunks to `done`. */
  #fill(frame: Buffer, done: (() => void)[]): void {
    const bytes = frame.length - HEADER_BYTES;
    writeHeader(frame, FRAME.data, bytes);
    let at = HEADER_BYTES;
    const until = HEADER_BYTES + bytes;
    while (at < until) {
      const head = this.#queue[this.#head];
      if (head === undefined) throw new Error('The flow queue holds fewer bytes than queuedBytes');
      const part = head.chunk.subarray(this.#sentOfHead, this.#sentOfHead + until - at);
      frame.set(part, at);
      at += part.length;
      this.#sentOfHead += part.length;
      if (this.#sentOfHead < head.chunk.length) break;
      this.#head += 1;
      this.#sentOfHead = 0;
      if (head.done !== undefined) done.push(head.done);
    }
    this.#queuedBytes -= bytes;
    if (this.#head > 1024 || this.#queuedBytes === 0) {
      this.#queue = this.#queue.slice(this.#head);
      this.#head = 0;
    }
  }

  #send(type: number, payload: Uint8Array): boolean {
    const frame = Buffer.allocUnsafe(HEADER_BYTES + payload.length);
    writeHeader(frame, type, payload.length);
    frame.set(payload, HEADER_BYTES);
    return this.#sendRaw(frame);
  }

  #sendRaw(frame: Buffer): boolean {
    if (this.#isClosed) return false;
    try {
      this.#stream.send(frame);
      return true;
    } catch (cause) {
      this.abort(new Error('Could not write to the stream', { cause }));
      return false;
    }
  }

  #onMessage(data: Uint8Array | Iterable<Uint8Array>): void {
    if (this.#isClosed) return;
    this.receivedAt = performance.now();
    try {
      if (data instanceof Uint8Array) this.#reader.push(data);
      else for (const part of data) this.#reader.push(part);
    } catch (error) {
      this.abort(asError(error));
      return;
    }
    // Resume sending on any incoming frame, in case a drain event was lost.
    if (this.#queuedBytes > 0) this.#schedulePump();
  }

  #receive(chunk: Uint8Array): void {
    this.#allowance -= chunk.length;
    if (this.#allowance < 0 || this.#remoteEnded)
      throw new Error('The other side sent data beyond its credit or after ending');
    // yamux keeps its window within this limit. The buffer itself stays empty, because the stream is never paused.
    this.#stream.maxReadBufferLength = this.#streamWindow.next(chunk.length, this.receivedAt);
    this.#handlers.onData(chunk);
  }

  #receiveFrame(type: number, payload: Uint8Array): void {
    if (type === FRAME.note) {
      this.#handlers.onNote(payload);
    } else if (type === FRAME.ping) {
      this.#send(FRAME.pong, payload);
    } else if (type === FRAME.pong) {
      const sent = this.#pieces.shift();
      sent?.pace.acknowledge(sent.piece, performance.now());
    } else if (type === FRAME.credit) {
      if (payload.length !== 4) throw new Error('Credit frame has the wrong size');
      this.#credit += new DataView(payload.buffer, payload.byteOffset, 4).getUint32(0);
      if (this.#credit > this.#windowBytes) throw new Error('The other side gave more credit than was used');
      this.#schedulePump();
    } else if (!this.#remoteEnded) {
      this.#remoteEnded = true;
      this.#handlers.onEnd();
      this.#closeWhenBothEnded();
    }
  }

  #closeWhenBothEnded(): void {
    if (this.#end !== 'sent' || !this.#remoteEnded || this.#isClosed) return;
    this.#closed(null);
    this.#stream.close({ signal: AbortSignal.timeout(CLOSE_MS) }).catch((error: unknown) => {
      abortQuietly(this.#stream, error instanceof Error ? error : String(error));
    });
  }

  #onStreamClosed(error: Error | undefined): void {
    this.#closed(error ?? new Error('The connection was lost'));
  }

  #closed(error: Error | null): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const { pace, piece } of this.#pieces.splice(0)) pace.forget(piece);
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#handlers.onClose(error);
  }
}
