import { Duplex } from 'node:stream';
import type { MessageStream } from '@libp2p/interface';
import { asError } from '../../../src/errors.ts';

/**
 * Adapts a relayed connection to the duplex stream that Node's TLS needs. It never pauses, because the windows of the
 * multiplexed streams limit the data in flight. The caller must close the underlying connection.
 */
export class StreamDuplex extends Duplex {
  readonly #stream: MessageStream;
  /** Callback of a write that is waiting for `drain`. */
  #waiting: (() => void) | null = null;

  constructor(stream: MessageStream) {
    super();
    this.#stream = stream;
    stream.addEventListener('message', ({ data }) => {
      this.push(data instanceof Uint8Array ? data : data.subarray());
    });
    stream.addEventListener('drain', () => this.#goOn());
    stream.addEventListener('close', () => this.destroy());
  }

  override _read(): void {
    // Data is pushed as it arrives.
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
    this.#send(chunk, done);
  }

  /** Sends all chunks as one message, because each message costs a header and a wake-up at the relay. */
  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: (error?: Error) => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#goOn();
    done(error);
  }

  #send(bytes: Buffer, done: (error?: Error) => void): void {
    try {
      if (this.#stream.send(bytes)) done();
      else this.#waiting = done;
    } catch (error) {
      done(asError(error));
    }
  }

  #goOn(): void {
    const done = this.#waiting;
    this.#waiting = null;
    done?.();
  }
}
