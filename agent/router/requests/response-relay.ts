import type { RequestHead } from '../../../src/routing/http1/request-head.ts';
import type { ResponseHead } from '../../../src/routing/http1/response-head.ts';
import { forwardResponse } from '../../../src/routing/http1/rewrite.ts';
import { httpDate } from '../clients/http-date.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { RequestPolicy } from '../../../src/routing/request-policy.ts';

/** Forwards one response to the client. */
export class ResponseRelay {
  readonly #inbound: Inbound;
  readonly #request: RequestHead;
  readonly #policy: RequestPolicy | null;
  /** Supplies the Date header. Null between routers, where no headers are added. */
  readonly #date: (() => string) | null;
  /** Set when a close-delimited response is sent as chunks, so that the client can detect truncation. */
  #isChunking = false;
  #unsentHead: string | null = null;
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

  constructor(inbound: Inbound, request: RequestHead, isRelay: boolean, policy: RequestPolicy | null = null) {
    this.#policy = policy;
    this.#inbound = inbound;
    this.#request = request;
    this.#date = isRelay ? null : httpDate;
  }

  /** Whether to strip chunked encoding. HTTP/1.0 clients do not support it and read until the connection closes. */
  mustDechunk(head: ResponseHead): boolean {
    return this.#request.minor === 0 && head.body === 'chunked';
  }

  start(head: ResponseHead, mayKeepAlive: boolean): void {
    this.#isChunking = head.body === 'close' && this.#request.minor === 1;
    const body = this.#isChunking ? 'chunked' : this.mustDechunk(head) ? 'close' : head.body;
    this.endsWithConnection = body === 'close';
    this.head = head;
    this.status = head.status;
    this.keepsAlive = mayKeepAlive && keepsAlive(this.#request) && body !== 'close';
    this.#unsentHead = forwardResponse(head, this.#request.method, this.keepsAlive, body, this.#date);
    if (this.#policy !== null) this.#unsentHead = this.#policy.amend(this.#unsentHead);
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
    this.#inbound.write(this.#policy?.amend(text) ?? text);
  }

  body(content: Buffer): void {
    this.bytes += content.length;
    const chunk = this.#isChunking ? inChunk(content) : content;
    this.flush();
    this.#write(chunk);
  }

  /** Call after the whole body has been forwarded. */
  end(): void {
    this.flush();
    if (this.#isChunking) this.#write(LAST_CHUNK);
  }

  /** Whether the head is still buffered, so the client has received none of the response. */
  get isUnsent(): boolean {
    return this.#unsentHead !== null;
  }

  /** Sends the head without waiting for the body. */
  flush(): void {
    if (this.#unsentHead === null) return;
    const head = this.#unsentHead;
    this.#unsentHead = null;
    this.#write(head);
  }

  #write(data: Buffer | string): void {
    if (!this.#inbound.write(data)) this.isBlocked = true;
  }
}

const LAST_CHUNK = '0\r\n\r\n';
const CHUNK_END = Buffer.from('\r\n');

function inChunk(content: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${content.length.toString(16)}\r\n`), content, CHUNK_END]);
}

/** Whether the client can send another request on its connection. */
export function keepsAlive({ minor, connection }: RequestHead): boolean {
  return minor === 1 ? !connection.includes('close') : connection.includes('keep-alive');
}
