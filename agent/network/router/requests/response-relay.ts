import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import type { ResponseHead } from '../../../../src/network/routing/http1/response-head.ts';
import { forwardResponse } from '../../../../src/network/routing/http1/rewrite.ts';
import { httpDate } from '../clients/http-date.ts';
import type { Inbound } from '../clients/inbound.ts';
import { negotiate } from '../../../../src/network/routing/compression/negotiate.ts';
import { gzipKey } from '../../../../src/network/routing/compression/gzip-memory.ts';
import { withHeaders } from '../../../../src/network/routing/http1/edit-head.ts';
import type { Header } from '../../../../src/network/routing/http1/http-syntax.ts';
import { CompressedBody, type BodyOutput } from '../compression/compressed-body.ts';
import type { RouterCore } from '../router-core.ts';
import type { Plan } from './plan.ts';

/** Forwards one response to the client. */
export class ResponseRelay implements BodyOutput {
  readonly #core: RouterCore;
  readonly #inbound: Inbound;
  readonly #request: RequestHead;
  readonly #plan: Plan;
  /** Supplies the Date header. Null between routers, where no headers are added. */
  readonly #date: (() => string) | null;
  /** Set when a close-delimited response is sent as chunks, so that the client can detect truncation. */
  #isChunking = false;
  #unsentHead: string | null = null;
  #mayKeepAlive = false;
  /** Set while the body is compressed, or may still be. */
  #compressed: CompressedBody | null = null;
  #gzipHead: ResponseHead | null = null;
  #gzipKey: string | null = null;
  /** The dyno's response status, or null until it arrives. */
  status: number | null = null;
  /** The final head, unless it switched protocols. */
  head: ResponseHead | null = null;
  /** Body bytes forwarded. */
  bytes = 0;
  keepsAlive = false;
  /** The client's socket is full. Wait for `drain`. */
  isBlocked = false;
  /** The response to the client is delimited by closing the connection. */
  endsWithConnection = false;

  constructor(core: RouterCore, inbound: Inbound, request: RequestHead, plan: Plan) {
    this.#core = core;
    this.#plan = plan;
    this.#inbound = inbound;
    this.#request = request;
    this.#date = plan.isRelay ? null : httpDate;
  }

  /** Whether to strip chunked encoding. HTTP/1.0 clients do not support it and read until the connection closes. */
  mustDechunk(head: ResponseHead): boolean {
    return this.#request.minor === 0 && head.body === 'chunked';
  }

  start(received: ResponseHead, mayKeepAlive: boolean): void {
    this.close();
    const head = this.#plan.policy?.applyHeaderRules(received) ?? received;
    const choices = this.#plan.compresses === true ? negotiate(this.#request, head, received) : null;
    this.head = received;
    this.status = head.status;
    this.#mayKeepAlive = mayKeepAlive;
    this.#prepare(choices?.plain ?? head);
    const { compression, settings } = this.#core;
    if (choices?.gzip == null || !compression.enter(performance.now())) return;
    this.#gzipHead = choices.gzip;
    this.#gzipKey =
      typeof head.body === 'number' ? gzipKey(this.#request.host, head.headers, head.body) : null;
    this.#compressed = new CompressedBody(head.body, compression, settings.compressionWaitMs, this);
  }

  recall(content: Buffer): Buffer | null {
    return this.#gzipKey === null ? null : this.#core.gzips.find(this.#gzipKey, content);
  }

  remember(content: Buffer, gzip: Buffer): void {
    if (this.#gzipKey !== null) this.#core.gzips.offer(this.#gzipKey, content, gzip);
  }

  startPlain(received: readonly Buffer[]): void {
    this.#compressed = null;
    this.#sendHead();
    for (const chunk of received) this.send(chunk);
  }

  startGzip(length: number | 'chunked'): void {
    if (this.#gzipHead === null) return;
    const head = withHeaders(this.#gzipHead, [
      ['Content-Length', length === 'chunked' ? null : String(length)],
    ]);
    // As for a body that ends with its connection, this relay makes the chunks.
    this.#prepare({ ...head, body: length === 'chunked' ? 'close' : length });
  }

  #prepare(head: ResponseHead): void {
    this.#isChunking = head.body === 'close' && this.#request.minor === 1;
    const body = this.#isChunking ? 'chunked' : this.mustDechunk(head) ? 'close' : head.body;
    this.endsWithConnection = body === 'close';
    this.keepsAlive = this.#mayKeepAlive && keepsAlive(this.#request) && body !== 'close';
    const text = forwardResponse(head, this.#request.method, this.keepsAlive, body, this.#date);
    this.#unsentHead = this.#plan.policy?.amend(text) ?? text;
  }

  /** Forwards an informational response such as 102 or 103, except to HTTP/1.0 clients. */
  inform(head: ResponseHead): void {
    if (this.#request.minor === 0) return;
    this.#inbound.write(forwardResponse(head, this.#request.method, true, 0, this.#date));
  }

  /** Forwards the head of a 101 response. */
  switchProtocol(head: ResponseHead): void {
    this.status = head.status;
    const text = forwardResponse(head, this.#request.method, false, 0, this.#date);
    this.#inbound.write(this.#plan.policy?.amend(text) ?? text);
  }

  body(content: Buffer): void {
    if (this.#compressed === null) this.send(content);
    else this.#compressed.push(content);
  }

  send(content: Buffer): void {
    this.bytes += content.length;
    const chunk = this.#isChunking ? inChunk(content) : content;
    this.#sendHead();
    this.#write(chunk);
  }

  /** Call after the whole body has been forwarded. */
  end(): void {
    this.#compressed?.end();
    this.#sendHead();
    if (this.#isChunking) this.#write(lastChunk(this.#compressed?.trailers ?? []));
  }

  /** Call when the dyno fails. The client then gets what it would have had by now without compression. */
  stopWaiting(): void {
    if (this.#compressed?.isWaiting === true) this.#compressed.giveUp();
  }

  /** Call when the exchange is over, however it ended. */
  close(): void {
    this.#compressed?.close();
    this.#compressed = null;
  }

  /** Whether the head is still buffered, so the client has received none of the response. */
  get isUnsent(): boolean {
    return this.#unsentHead !== null;
  }

  /** Sends the head without waiting for the body, except briefly for a sample to compress. */
  flush(): void {
    if (this.#compressed === null) this.#sendHead();
    else this.#compressed.wait();
  }

  #sendHead(): void {
    if (this.#unsentHead === null) return;
    const head = this.#unsentHead;
    this.#unsentHead = null;
    this.#write(head);
  }

  #write(data: Buffer | string): void {
    if (!this.#inbound.write(data)) this.isBlocked = true;
  }
}

const CHUNK_END = Buffer.from('\r\n');

function lastChunk(trailers: readonly Header[]): string {
  return `0\r\n${trailers.map(({ name, value }) => `${name}: ${value}\r\n`).join('')}\r\n`;
}

function inChunk(content: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${content.length.toString(16)}\r\n`), content, CHUNK_END]);
}

/** Whether the client can send another request on its connection. */
export function keepsAlive({ minor, connection }: RequestHead): boolean {
  return minor === 1 ? !connection.includes('close') : connection.includes('keep-alive');
}
