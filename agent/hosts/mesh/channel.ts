import type { Stream } from '@libp2p/interface';
import type { LinkPace } from '../../../src/lib/limits/link-pace.ts';
import { TwoWayStream } from '../../../outside/channels/two-way-stream.ts';
import { Flow } from './flow.ts';

/**
 * Maximum bytes in flight on one channel. Allows 20 MB/s at a 50 ms round trip and caps the memory that a stalled
 * reader uses.
 */
export const CHANNEL_WINDOW_BYTES = 1024 * 1024;

/** A reader that falls behind gets this much at once, which saves it trips to the disk. */
const READ_BYTES = 256 * 1024;

/**
 * A `Flow` as a Node duplex stream with bounded memory. Either direction can end separately; `destroy` resets the
 * remote side.
 */
export class Channel extends TwoWayStream {
  /** That of its connection. Null unless the channel is open to a service. */
  linkPace: LinkPace | null = null;
  readonly #flow: Flow;
  readonly #received: Uint8Array[] = [];
  #isWanting = false;
  #hasEnded = false;

  constructor(stream: Stream, onNote: (note: Uint8Array) => void) {
    super({ allowHalfOpen: true, readableHighWaterMark: READ_BYTES, writableHighWaterMark: 64 * 1024 });
    this.#flow = new Flow(stream, CHANNEL_WINDOW_BYTES, {
      onData: (chunk) => {
        this.#received.push(chunk);
        this.#deliver();
      },
      onNote,
      onEnd: () => {
        this.#hasEnded = true;
        this.#deliver();
      },
      onClose: (error) => {
        if (error !== null) this.destroy(broken(error));
      },
    });
    // An error without a listener would crash the agent. The owner still sees `close`.
    this.on('error', () => undefined);
  }

  note(payload: Uint8Array): void {
    this.#flow.note(payload);
  }

  setPaced(isPaced: boolean): void {
    this.#flow.setPace(isPaced ? this.linkPace : null);
  }

  override _read(): void {
    this.#isWanting = true;
    this.#deliver();
  }

  override _write(chunk: Uint8Array, _encoding: BufferEncoding, done: () => void): void {
    this.#flow.write(chunk, done);
  }

  override _writev(chunks: readonly { readonly chunk: Uint8Array }[], done: () => void): void {
    const last = chunks.length - 1;
    chunks.forEach(({ chunk }, index) => this.#flow.write(chunk, index === last ? done : undefined));
  }

  override _final(done: () => void): void {
    this.#flow.end(done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#received.length = 0;
    // A no-op once both sides have ended, because the flow is already closed.
    this.#flow.abort(error ?? new Error('The channel was destroyed'));
    done(error);
  }

  #deliver(): void {
    while (this.#isWanting) {
      const chunk = this.#received.shift();
      if (chunk === undefined) break;
      this.#isWanting = this.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
      this.#flow.consumed(chunk.length);
    }
    if (this.#hasEnded && this.#received.length === 0 && !this.readableEnded && !this.destroyed) {
      this.#hasEnded = false;
      this.push(null);
    }
  }
}

/** Mimics the error that Node's sockets emit when the connection is lost. */
function broken(cause: Error): Error {
  return Object.assign(new Error(`The channel failed: ${cause.message}`, { cause }), { code: 'ECONNRESET' });
}
