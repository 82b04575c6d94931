import { scanBody } from '../../../../src/network/routing/http1/body-framing.ts';
import { mendBody, type BodyScanner } from '../../../../src/network/routing/http1/body-scanner.ts';
import { ResponseHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { ResponseHead } from '../../../../src/network/routing/http1/response-head.ts';
import {
  isStray,
  leavesOpen,
  risksStrayBody,
  startsResponse,
} from '../../../../src/network/routing/reuse.ts';
import { keep, type Receiver, type Wire } from '../io/wire.ts';

/** Receives a response as it streams in. No calls follow `onEnd`, `onUpgrade` or `onBroken`. */
export interface UpstreamOwner {
  /** A 1xx head other than 101. */
  onInformation(head: ResponseHead): void;
  onHead(head: ResponseHead): void;
  /** Receives body bytes, including chunk framing unless `dechunks` is set. */
  onResponseBody(chunk: Buffer): void;
  /** Everything from the current socket read has been delivered. */
  onFlush(): void;
  /** @param isReusable the response was flawless and the connection is open, so it can carry another request */
  onEnd(isReusable: boolean): void;
  onUpgrade(head: ResponseHead, rest: Buffer): void;
  /** More of the request may be written. */
  onUpstreamDrain(): void;
  onBroken(how: 'closed' | 'interrupted' | 'malformed' | 'oversized'): void;
}

/** The client side of a connection to a dyno or far router. Writes one request and reads its response. */
export class Upstream implements Receiver {
  /** A TCP or TLS socket, or an HTTP/2 stream translated to HTTP/1.1, which has no handle and serves one request. */
  readonly wire: Wire;
  readonly #owner: UpstreamOwner;
  readonly #method: string;
  readonly #isDyno: boolean;
  #parser: ResponseHeadParser;
  /** Bytes of an incomplete head. */
  #pending: Buffer | null = null;
  #body: BodyScanner | null = null;
  #hasBytes = false;
  #isOpen = true;
  #isReusable = true;
  /** Strips chunked encoding, for an HTTP/1.0 client. */
  dechunks = false;
  /** The connection to the dyno has carried an earlier request. */
  isKept = false;
  /** The dyno sent bytes that belong to no response. */
  hasStrayBytes = false;

  /** @param isDyno an app responds, not a router, so harmless syntax errors are repaired */
  constructor(wire: Wire, method: string, isDyno: boolean, owner: UpstreamOwner) {
    this.#owner = owner;
    this.#method = method;
    this.#isDyno = isDyno;
    this.#parser = new ResponseHeadParser(method, isDyno);
    this.wire = wire.attach(this);
  }

  /** If this returns false, wait for `onUpstreamDrain`. */
  write(data: Buffer | string): boolean {
    if (!this.#isOpen) return true;
    return this.wire.write(data);
  }

  /** Destroys the connection without notifying the owner. */
  destroy(): void {
    this.#isOpen = false;
    this.wire.destroy();
  }

  onData(data: Buffer): void {
    // Input that arrives before the request has left cannot be its response.
    if (this.isKept && this.wire.takeBack()) {
      this.hasStrayBytes = isStray(data);
      return this.#break('closed');
    }
    if (this.isKept && !this.#hasBytes && !startsResponse(data)) this.hasStrayBytes = true;
    this.#hasBytes = true;
    if (this.#body === null) this.#readHead(data);
    else this.#readBody(this.#body, data, 0);
    if (this.#isOpen) this.#owner.onFlush();
  }

  #readHead(data: Buffer): void {
    let buffer = this.#pending === null ? data : Buffer.concat([this.#pending, data]);
    this.#pending = null;
    for (;;) {
      const parsed = this.#parser.parse(buffer);
      if (parsed === null) {
        this.#pending = keep(buffer);
        return;
      }
      if (parsed.tag === 'rejected') return this.#break(brokenBy(parsed));
      const { head, end } = parsed;
      if (this.#parser.isMended) this.#isReusable = false;
      if (head.status >= 200) return this.#startBody(head, buffer, end);
      buffer = buffer.subarray(end);
      if (head.status === 101) {
        this.#isOpen = false;
        return this.#owner.onUpgrade(head, keep(buffer));
      }
      this.#owner.onInformation(head);
      if (!this.#isOpen) return;
      this.#parser = new ResponseHeadParser(this.#method, this.#isDyno);
    }
  }

  #startBody(head: ResponseHead, data: Buffer, from: number): void {
    if (!leavesOpen(head) || (this.#isDyno && risksStrayBody(head, this.#method))) this.#isReusable = false;
    this.#body = scanBody(head.body, this.#isDyno);
    this.#owner.onHead(head);
    if (this.#isOpen && (data.length > from || this.#body.isDone)) this.#readBody(this.#body, data, from);
  }

  #readBody(body: BodyScanner, data: Buffer, from: number): void {
    const end = this.dechunks
      ? body.push(data, from, (content) => this.#owner.onResponseBody(content))
      : body.push(data, from);
    if (!this.#isOpen) return;
    if (body.error !== null) return this.#break('malformed');
    if (body.mends !== null) this.#isReusable = false;
    if (!this.dechunks && end > from) {
      const { mends } = body;
      this.#owner.onResponseBody(
        mends === null ? data.subarray(from, end) : mendBody(data, from, end, mends),
      );
    }
    if (!this.#isOpen || !body.isDone) return;
    this.#isOpen = false;
    this.#owner.onFlush();
    this.hasStrayBytes ||= this.#isReusable && end < data.length;
    // After a fast transfer, the next client would get a large read, however slow it is.
    this.#owner.onEnd(this.#isReusable && end === data.length && this.wire.isQuiet && !this.wire.isFast);
  }

  onEnd(): void {
    if (this.#body?.endsWithConnection !== true) return this.onClose();
    this.#isOpen = false;
    this.#owner.onEnd(false);
  }

  onClose(): void {
    this.#break(this.#hasBytes ? 'interrupted' : 'closed');
  }

  onDrain(): void {
    this.#owner.onUpstreamDrain();
  }

  #break(how: 'closed' | 'interrupted' | 'malformed' | 'oversized'): void {
    if (!this.#isOpen) return;
    // A server that has only half-closed would still run the request, and so would the retry.
    this.wire.takeBack();
    this.destroy();
    this.#owner.onBroken(how);
  }
}

function brokenBy(rejection: Rejection): 'malformed' | 'oversized' {
  return rejection.status === 431 || rejection.status === 414 ? 'oversized' : 'malformed';
}
