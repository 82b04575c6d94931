import { randomBytes } from 'node:crypto';
import type { ServerHttp2Stream } from 'node:http2';
import { ResponseHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import { fieldOf, requestToHttp1 } from '../../../../src/network/routing/http2/to-http1.ts';
import { responseToHttp2 } from '../../../../src/network/routing/http2/to-http2.ts';
import { Bridge, sendFields } from './bridge.ts';
import { STREAM_WINDOW_BYTES } from './limits.ts';
import type { Upload, UploadWindow } from './upload-window.ts';

/** A client's stream. Reading yields its request in HTTP/1.1, and the response is written in HTTP/1.1. */
export class ClientBridge extends Bridge implements Upload {
  /** The client reset the stream, or broke the protocol, before the response was complete. */
  isAbandoned = false;
  readonly #stream: ServerHttp2Stream;
  readonly #method: string;
  readonly #isWebSocket: boolean;
  #isTunnelEnded = false;

  constructor(stream: ServerHttp2Stream, fields: readonly string[], window: UploadWindow) {
    super();
    this.#stream = stream;
    this.#method = fieldOf(fields, ':method') ?? '';
    this.#isWebSocket = this.#method === 'CONNECT' && fieldOf(fields, ':protocol') === 'websocket';
    const key = this.#isWebSocket ? randomBytes(16).toString('base64') : null;
    const { text, isChunked } = requestToHttp1(fields, !stream.endAfterHeaders, key);
    if (isChunked) this.#pushOpenHead(text, fields);
    else this.push(text, 'latin1');
    const mayBeLarge =
      !stream.endAfterHeaders && Number(fieldOf(fields, 'content-length') ?? Infinity) > STREAM_WINDOW_BYTES;
    if (mayBeLarge) {
      window.add(this);
      this.once('close', () => window.delete(this));
    }
    if (stream.endAfterHeaders && !this.#isWebSocket) stream.resume();
    else if (!this.#isWebSocket)
      this.receiveBody(stream, isChunked, mayBeLarge ? (bytes) => window.count(bytes) : undefined);
    // Node emits `aborted` in the middle of closing the stream.
    stream.on('aborted', () => process.nextTick(() => this.#onClose()));
    stream.on('close', () => this.#onClose());
  }

  get unreadBytes(): number {
    return this.readableLength + this.#stream.readableLength;
  }

  protected override sendHead(data: Buffer): number | null {
    const parsed = new ResponseHeadParser(this.#method).parse(data);
    if (parsed === null) return null;
    if (parsed.tag === 'rejected') throw new Error(parsed.reason);
    const stream = this.#stream;
    const { head, end } = parsed;
    const fields = responseToHttp2(head, this.#isWebSocket);
    if (head.status < 200 && head.status !== 101) {
      sendFields(fields, (all) => stream.additionalHeaders(all));
      return end;
    }
    const body = head.status === 101 ? 'close' : head.status === 205 ? 0 : head.body;
    sendFields(fields, (all) =>
      stream.respond(all, { endStream: body === 0, waitForTrailers: body === 'chunked' }),
    );
    this.sendBody(stream, body);
    this.emit('response');
    if (head.status === 101) this.#openTunnel();
    return end;
  }

  protected override isReceivedWhole(): boolean {
    return !this.#stream.aborted;
  }

  override _destroy(_error: Error | null, done: () => void): void {
    // A reset with an error tells the client that the response is incomplete. Without one, it only stops an upload.
    if (this.#isTunnelDone) this.#stream.close();
    else if (!this.#stream.destroyed && !this.#isOnlyQueued)
      this.#stream.destroy(this.isSent ? undefined : new Error('The response was cut off'));
    done();
  }

  /**
   * Some clients end a request without a body in a separate frame, and many servers reject chunked requests. So a
   * head without a length waits one turn for that frame. The router ignores the last chunk that then follows it.
   */
  #pushOpenHead(chunkedHead: string, fields: readonly string[]): void {
    const push = (head: string): void => {
      clearImmediate(turn);
      this.#stream.off('data', withBody).off('trailers', withBody).off('end', onEnd);
      this.push(head, 'latin1');
    };
    const withBody = (): void => push(chunkedHead);
    const onEnd = (): void =>
      push(this.isReceivedWhole() ? requestToHttp1(fields, false, null).text : chunkedHead);
    const turn = setImmediate(withBody);
    this.#stream.on('data', withBody).on('trailers', withBody).on('end', onEnd);
  }

  /**
   * Both messages are complete, but the last frames may be waiting for a slow network, and a reset would discard them.
   * The stream closes by itself, or with its idle connection.
   */
  get #isOnlyQueued(): boolean {
    return this.isSent && this.#stream.readableEnded && !this.#stream.closed;
  }

  get #isTunnelDone(): boolean {
    return this.#isTunnelEnded && this.writableFinished;
  }

  #openTunnel(): void {
    this.receiveBody(this.#stream, false);
    this.#stream.once('end', () => {
      this.#isTunnelEnded = true;
      this.push(null);
    });
  }

  #onClose(): void {
    // A finished tunnel closes itself once its last bytes have been read.
    if (this.destroyed || this.#isTunnelDone) return;
    this.isAbandoned = !this.writableEnded;
    this.destroy();
  }
}
