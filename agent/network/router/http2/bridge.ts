/**
 * The router has one data path, and it speaks HTTP/1.1. A bridge makes an HTTP/2 stream look like a connection that
 * carries one request. That costs a second parse, but routing, validation, limits, retries and logs exist only once,
 * and links between routers stay the same. Chunked encoding carries all that gRPC needs: two streams and trailers.
 *
 * Events that occur only once still use `on`, because `once` wraps and removes a listener for every request.
 */
import type { Http2Stream } from 'node:http2';
import { Duplex } from 'node:stream';
import { scanBody } from '../../../../src/network/routing/http1/body-framing.ts';
import type { BodyScanner } from '../../../../src/network/routing/http1/body-scanner.ts';
import { ChunkedScanner } from '../../../../src/network/routing/http1/chunked-scanner.ts';
import type { BodyLength, Header } from '../../../../src/network/routing/http1/http-syntax.ts';
import { lastChunk } from '../../../../src/network/routing/http2/to-http1.ts';
import { fieldsToHttp2, joinRepeated, type Fields } from '../../../../src/network/routing/http2/to-http2.ts';
import { isBorrowed } from '../io/read-buffer.ts';
import { copyToSpare, giveBack, SPARE_BYTES_MIN } from '../io/spares.ts';
import { keep, wireOf, type Copier } from '../io/wire.ts';
import { joinUpload } from './join-upload.ts';

const CRLF = Buffer.from('\r\n');
const NOTHING = Buffer.alloc(0);

/** Translates bodies in both directions, with backpressure. Subclasses translate the heads. */
export abstract class Bridge extends Duplex implements Copier {
  readonly copiesWrites = true;
  #source: Http2Stream | null = null;
  #sink: { readonly stream: Http2Stream; readonly body: BodyScanner } | null = null;
  #partialHead: Buffer = NOTHING;

  /**
   * Sends the head at the start of `data`, and calls `sendBody` unless another head follows.
   * @returns the head's length, or null if it is incomplete
   */
  protected abstract sendHead(data: Buffer): number | null;

  /** Whether the other side finished its message. Node also emits `end` for a stream that was reset. */
  protected abstract isReceivedWhole(): boolean;

  /** Whether the whole outgoing message has been passed on. */
  protected get isSent(): boolean {
    return this.#sink?.body.isDone === true && this.writableLength === 0;
  }

  protected sendBody(stream: Http2Stream, length: BodyLength): void {
    const trailers: Header[] = [];
    const body = length === 'chunked' ? new ChunkedScanner(false, trailers) : scanBody(length);
    this.#sink = { stream, body };
    if (length !== 'chunked') return;
    stream.on('wantTrailers', () => {
      if (body.isDone)
        this.#guard(() => sendFields(fieldsToHttp2(trailers), (all) => stream.sendTrailers(all)));
    });
  }

  /** Starts the outgoing message again with `data`, which is everything that was written so far. */
  protected sendAgain(data: Buffer, done: () => void): void {
    this.#sink = null;
    this.#guard(() => this.#send(data, done));
  }

  /** @param onUploaded given for a body that may be large, and told how fast it arrives */
  protected receiveBody(stream: Http2Stream, isChunked: boolean, onUploaded?: (bytes: number) => void): void {
    this.#source = stream;
    stream.on('data', (data: Buffer) => {
      const framed = isChunked
        ? Buffer.concat([Buffer.from(data.length.toString(16)), CRLF, data, CRLF])
        : data;
      // A closed stream has at most one window left, which would be lost if its connection closed too.
      if (!this.push(framed) && !stream.closed) stream.pause();
    });
    if (onUploaded !== undefined)
      joinUpload(stream, (data) => this.#lend(stream, data, isChunked), onUploaded);
    let trailers: readonly string[] = [];
    stream.on('trailers', (_headers: unknown, _flags: number, fields: string[]) => (trailers = fields));
    stream.on('end', () => {
      if (!this.isReceivedWhole()) this.destroy();
      else if (isChunked) this.push(lastChunk(trailers), 'latin1');
    });
  }

  override _read(): void {
    this.#source?.resume();
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const pieces = chunks.map(({ chunk }) => chunk);
    if (this.#partialHead.length > 0) pieces.unshift(this.#partialHead);
    this.#guard(() => this.#send(joined(pieces), done));
  }

  override _final(done: () => void): void {
    if (this.#sink?.body.endsWithConnection === true) this.#sink.stream.end();
    done();
  }

  /** Passes borrowed bytes to the reader. They are copied only if they have to wait. */
  #lend(stream: Http2Stream, data: Buffer, isChunked: boolean): void {
    for (const part of isChunked ? [Buffer.from(`${data.length.toString(16)}\r\n`), data, CRLF] : [data])
      if (!this.destroyed && !wireOf(this).receive(part) && !stream.closed) stream.pause();
  }

  #send(data: Buffer, done: () => void): void {
    let at = 0;
    while (this.#sink === null) {
      const length = this.sendHead(at === 0 ? data : data.subarray(at));
      if (length === null) {
        this.#partialHead = keep(data.subarray(at));
        return done();
      }
      at += length;
    }
    this.#partialHead = NOTHING;
    const { stream, body } = this.#sink;
    const pieces: Buffer[] = [];
    body.push(data, at, (piece) => pieces.push(piece));
    if (!stream.writable) return done();
    if (pieces.length > 0) write(stream, pieces, done);
    if (body.isDone) stream.end();
    if (pieces.length === 0) done();
  }

  /** Node throws if a stream has just closed, or if it rejects a field. That must end only this request. */
  #guard(send: () => void): void {
    try {
      send();
    } catch {
      this.destroy();
    }
  }
}

/** Versions of Node without `strictSingleValueFields` refuse to repeat certain fields, such as Content-Type. */
export function sendFields<Result>(fields: Fields, send: (fields: Fields) => Result): Result {
  try {
    return send(fields);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_HTTP2_HEADER_SINGLE_VALUE') throw error;
    return send(joinRepeated(fields));
  }
}

function write(stream: Http2Stream, pieces: readonly Buffer[], done: () => void): void {
  const [first = NOTHING] = pieces;
  const isSpare = pieces.length > 1 || (first.length >= SPARE_BYTES_MIN && isBorrowed(first));
  const data = isSpare ? copyToSpare(pieces) : keep(first);
  const isEncrypted = isSpare && stream.session?.encrypted === true;
  stream.write(data, (error) => {
    // After a reset, Node calls back while a plain socket may still be sending these bytes. TLS sends only copies.
    if (isSpare && error == null && (isEncrypted || !stream.destroyed)) giveBack(data);
    done();
    if (stream.destroyed) skipNextStackTrace();
  });
}

function joined(pieces: readonly Buffer[]): Buffer {
  return (pieces.length === 1 ? pieces[0] : undefined) ?? Buffer.concat(pieces);
}

/**
 * A stream closes before its last write is confirmed. Node then creates an error that nobody receives, and its stack trace
 * took a twentieth of a request's time.
 */
function skipNextStackTrace(): void {
  if (Error.stackTraceLimit === 0) return;
  process.nextTick(setStackTraceLimit, Error.stackTraceLimit);
  setStackTraceLimit(0);
}

function setStackTraceLimit(frames: number): void {
  Error.stackTraceLimit = frames;
}
