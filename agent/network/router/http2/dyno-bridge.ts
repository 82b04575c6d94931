import { constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { RequestHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import { fieldOf, responseToHttp1 } from '../../../../src/network/routing/http2/to-http1.ts';
import { requestToHttp2 } from '../../../../src/network/routing/http2/to-http2.ts';
import { hasNoBody } from '../../../../src/network/routing/http1/response-head.ts';
import { ignore } from '../io/wire.ts';
import { Bridge, sendFields } from './bridge.ts';

// An `import` would also load Node's fetch and WebSocket client, which cost every router several MB.
const { STATUS_CODES } = process.getBuiltinModule('node:http');

/** A connection to a dyno, lent for one request. */
export interface LentSession {
  readonly session: ClientHttp2Session;
  /** Opens a new connection in place of this one. Does not call `done` after `release`. */
  replace(done: (isOpen: boolean) => void): void;
  release(isReusable: boolean): void;
}

/** A request up to this size is sent again if the dyno refuses its stream. */
const RESEND_BYTES_MAX = 64 * 1024;

/** A stream to a dyno. The request is written in HTTP/1.1, and reading yields the response in HTTP/1.1. */
export class DynoBridge extends Bridge {
  readonly #lent: LentSession;
  /** Resets the stream with CANCEL. Node's `close` would first end the request, as if it were complete. */
  readonly #cancel = new AbortController();
  #stream: ClientHttp2Stream | null = null;
  #isWhole = false;
  /** The request so far, in latin1. Null once it cannot be sent again. */
  #written: string | null = '';

  constructor(lent: LentSession) {
    super();
    this.#lent = lent;
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    for (const { chunk } of chunks) {
      if (this.#written === null || this.#written.length + chunk.length > RESEND_BYTES_MAX)
        this.#written = null;
      else this.#written += chunk.toString('latin1');
    }
    // oxlint-disable-next-line no-underscore-dangle -- Node's name
    super._writev(chunks, done);
  }

  protected override sendHead(data: Buffer): number | null {
    const parsed = new RequestHeadParser().parse(data);
    if (parsed === null) return null;
    if (parsed.tag === 'rejected') throw new Error(parsed.reason);
    const { body, method } = parsed.head;
    const options = {
      endStream: body === 0,
      waitForTrailers: body === 'chunked',
      signal: this.#cancel.signal,
    };
    const stream = sendFields(requestToHttp2(parsed.head), (all) => this.#lent.session.request(all, options));
    this.#stream = stream;
    const onHead = (_headers: unknown, flags: number, fields: string[]): void =>
      this.#receiveHead(stream, method, flags, fields);
    stream.on('headers', onHead).once('response', onHead).on('error', ignore);
    stream.once('close', () => this.#onClose(stream));
    this.#watchEnd(stream);
    this.sendBody(stream, body);
    return parsed.end;
  }

  protected override isReceivedWhole(): boolean {
    return this.#isWhole;
  }

  override _destroy(_error: Error | null, done: () => void): void {
    // The frame that ends the stream may be right behind the last byte of the body.
    setImmediate(() => {
      const isOver = this.#isWhole && this.#stream?.closed === true;
      if (!isOver) this.#cancel.abort();
      this.#lent.release(isOver);
    });
    done();
  }

  /**
   * A refused stream was not processed, so even a POST can be sent again (RFC 9113 8.7). This includes a request that
   * crossed a GOAWAY, which servers send after a number of requests or at a connection's maximum age.
   */
  #onClose({ rstCode }: ClientHttp2Stream): void {
    const written = this.#written;
    this.#written = null;
    if (this.destroyed || written === null || rstCode !== constants.NGHTTP2_REFUSED_STREAM) {
      // The reader knows from the framing whether the response was complete.
      this.push(null);
      return;
    }
    this.cork();
    this.#lent.replace((isOpen) => {
      if (isOpen && !this.destroyed) this.sendAgain(Buffer.from(written, 'latin1'), () => this.uncork());
      else this.destroy();
    });
  }

  #receiveHead(stream: ClientHttp2Stream, method: string, flags: number, fields: readonly string[]): void {
    this.#written = null;
    const status = Number(fieldOf(fields, ':status'));
    const isEnded = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
    const body = hasNoBody(status, method) ? 'never' : isEnded ? 'ended' : 'follows';
    const { text, isChunked } = responseToHttp1(fields, body, STATUS_CODES[status] ?? '');
    this.push(text, 'latin1');
    if (status >= 200) this.receiveBody(stream, isChunked);
  }

  /**
   * Node's events are the same for a complete response and for one that was reset with NO_ERROR. Only the order
   * differs: a complete response ends before its stream closes.
   */
  #watchEnd(stream: ClientHttp2Stream): void {
    const push = stream.push.bind(stream);
    stream.push = (chunk: unknown): boolean => {
      if (chunk === null && !stream.closed) this.#isWhole = true;
      else if (chunk === null && stream.isPaused()) stream.resume();
      return push(chunk);
    };
  }
}
