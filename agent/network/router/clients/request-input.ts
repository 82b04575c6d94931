import { scanBody } from '../../../../src/network/routing/http1/body-framing.ts';
import type { BodyScanner } from '../../../../src/network/routing/http1/body-scanner.ts';
import { RequestHeadParser } from '../../../../src/network/routing/http1/head-parser.ts';
import type { Rejection } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { keep } from '../io/wire.ts';

/** Cuts a client's input into heads and bodies. Holds no memory between requests. */
export class RequestInput {
  /** Bytes that have not been taken. */
  unread: Buffer | null = null;
  #parser: RequestHeadParser | null = null;
  #body: BodyScanner | null = null;

  get isInBody(): boolean {
    return this.#body !== null;
  }

  push(data: Buffer): void {
    this.unread = this.unread === null ? data : Buffer.concat([this.unread, data]);
  }

  /** Protects the unread bytes from the next read, and returns them. */
  keep(): Buffer | null {
    return (this.unread &&= keep(this.unread));
  }

  /** Returns null while the head is incomplete. A rejected head stays unread. */
  takeHead(): RequestHead | Rejection | null {
    const { unread } = this;
    if (unread === null) return null;
    const parser = this.#parser ?? new RequestHeadParser();
    const parsed = parser.parse(unread);
    this.#parser = parsed === null ? parser : null;
    if (parsed === null || parsed.tag === 'rejected') return parsed;
    const { head, end } = parsed;
    this.unread = end === unread.length ? null : unread.subarray(end);
    this.#body = head.body === 0 ? null : scanBody(head.body);
    return head;
  }

  /** Returns the next bytes of the body, or null if its framing is invalid. `emit` gets them without the framing. */
  takeBody(emit?: (content: Buffer) => void): Buffer | null {
    const { unread } = this;
    const body = this.#body;
    if (unread === null || body === null) return null;
    const end = body.push(unread, 0, emit);
    this.unread = end === unread.length || body.error !== null ? null : unread.subarray(end);
    if (body.error !== null) return null;
    if (body.isDone) this.#body = null;
    return end === unread.length ? unread : unread.subarray(0, end);
  }
}
