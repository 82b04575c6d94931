import { FRAME, type Frame } from '../../src/sites/link/frames.ts';
import { TwoWayStream } from './two-way-stream.ts';

/** Allows about 6 Mbit/s at a round trip of 600 ms. */
const WINDOW_BYTES = 512 * 1024;
/** What one `credit` frame returns. */
const CREDIT_BYTES = WINDOW_BYTES / 4;
/** Each frame costs this much extra, because many tiny chunks need far more memory than their length. */
const CHUNK_BYTES = 128;
/** Most requests end this way, and formatting a stack trace for each is costly. */
const RESET = new Error('The other cluster closed the channel');

type Wire = {
  readonly payloadBytes: number;
  /** Calls `done` when the connection can take more. */
  send(type: number, payload?: Buffer, done?: () => void): void;
  forget(): void;
};

/** One of a connection's byte streams. The sender spends credit, which the receiver returns as it reads. */
export class LinkChannel extends TwoWayStream {
  readonly #wire: Wire;
  #credit = WINDOW_BYTES;
  #owed = 0;
  #blocked: (() => void) | null = null;
  #hasEnded = false;
  #isCut = false;

  constructor(wire: Wire) {
    super();
    this.#wire = wire;
    // The reader sees the error. Without a listener, one between two reads would crash the agent.
    this.on('error', () => undefined);
  }

  receive({ type, payload }: Frame): void {
    if (type === FRAME.data) {
      this.#owed += payload.length + CHUNK_BYTES;
      if (this.#hasEnded || this.#owed > WINDOW_BYTES)
        this.destroy(new Error('The other cluster sent too much'));
      else if (this.push(payload)) this.#repay();
    } else if (type === FRAME.credit) {
      this.#credit += CREDIT_BYTES;
      this.#goOn();
    } else if (type === FRAME.end) {
      this.#hasEnded = true;
      this.push(null);
    } else if (type === FRAME.reset) this.cut(RESET);
  }

  /** The other end is gone. What it sent stays readable if it was complete. */
  cut(error: Error): void {
    this.#isCut = true;
    this.#wire.forget();
    if (!this.#hasEnded || this.readableEnded || this.writableLength > 0) this.destroy(error);
    else this.once('end', () => this.destroy()).read(0);
  }

  override _read(): void {
    this.#repay();
  }

  #repay(): void {
    for (; this.#owed >= CREDIT_BYTES; this.#owed -= CREDIT_BYTES) this.#wire.send(FRAME.credit);
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    this.#send(chunk, done);
  }

  #send(chunk: Buffer, done: (error?: Error) => void): void {
    if (this.#isCut || this.destroyed) return done(new Error('The channel is closed'));
    if (chunk.length === 0) return done();
    const piece = chunk.subarray(0, this.#wire.payloadBytes);
    if (this.#credit < piece.length + CHUNK_BYTES) {
      this.#blocked = () => this.#send(chunk, done);
      return;
    }
    this.#credit -= piece.length + CHUNK_BYTES;
    this.#wire.send(FRAME.data, piece, () => this.#send(chunk.subarray(piece.length), done));
  }

  override _final(done: () => void): void {
    this.#wire.send(FRAME.end);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.#isCut && !(this.#hasEnded && this.writableFinished)) this.#wire.send(FRAME.reset);
    this.#wire.forget();
    this.#goOn();
    done(error);
  }

  #goOn(): void {
    const blocked = this.#blocked;
    this.#blocked = null;
    blocked?.();
  }
}
