import type { AppId, DynoId } from '../../../../src/ids.ts';
import type { ByteWriter } from '../../../../src/network/routing/http1/byte-writer.ts';
import type { Caller } from '../../../../src/network/routing/client-story.ts';
import { parseRequestHead, type RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { addSimpleLogLine } from '../../../../src/network/routing/simple/simple-log-line.ts';
import type { SimpleRequest } from '../../../../src/network/routing/simple/simple-request.ts';
import { SimpleResponse } from '../../../../src/network/routing/simple/simple-response.ts';
import type { RouteApp, RoutePolicy, RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Ticket } from '../../../../src/network/routing/backlog.ts';
import type { Queue } from '../requests/queues.ts';
import type { DynoLink } from '../dynos/dyno-pool.ts';
import { eventDate, eventTime } from '../io/event-time.ts';
import type { Exchange } from '../requests/exchange.ts';
import type { HeadStart } from './head-start.ts';
import { httpDate } from './http-date.ts';
import type { Inbound } from './inbound.ts';
import type { Asker } from '../requests/loads.ts';
import { addRequestId } from './request-id.ts';
import type { ShortcutResponder } from './responder.ts';
import type { RouterCore } from '../router-core.ts';
import { recycle } from './spare-requests.ts';
import type { Receiver } from '../io/wire.ts';

/** What a shortcut needs from the owner of the client's connection. */
export interface ShortcutOwner {
  readonly caller: Caller;
  /** See `endingPart`. */
  readonly ending: ByteWriter;
  startExchange(inbound: Inbound, head: RequestHead, app: AppId, start: HeadStart): Exchange;
}

/** A local dyno, with its part of the log line. */
export type Destination = {
  readonly app: AppId;
  readonly target: RouteTarget;
  readonly dynoPart: ByteWriter;
};

const response = new SimpleResponse();

/**
 * Serves a simple request on a kept connection, if the next event is a simple response. Any other event turns the
 * shortcut into an `Exchange`, so retries, timeouts and error codes exist only there.
 */
export class Shortcut implements ShortcutResponder, Receiver {
  readonly closes: boolean;
  readonly #core: RouterCore;
  readonly #owner: ShortcutOwner;
  readonly #inbound: Inbound;
  readonly #request: SimpleRequest;
  readonly #to: Destination;
  readonly #link: DynoLink;
  readonly #queue: Queue;
  readonly #ticket: Ticket;
  readonly #asker: Asker;
  readonly #policy: RoutePolicy | undefined;
  readonly #compresses: boolean;
  readonly #startMs = eventDate();
  readonly #sentAt = eventTime();

  constructor(
    core: RouterCore,
    owner: ShortcutOwner,
    inbound: Inbound,
    request: SimpleRequest,
    to: Destination,
    link: DynoLink,
    asker: Asker,
    { policy, compresses }: RouteApp,
  ) {
    this.closes = request.closes;
    this.#core = core;
    this.#owner = owner;
    this.#inbound = inbound;
    this.#request = request;
    this.#to = to;
    this.#link = link;
    this.#asker = asker;
    this.#policy = policy;
    this.#compresses = compresses === true;
    this.#queue = core.routes.queues.of(to.target.dyno);
    this.#ticket = this.#queue.send();
    core.routes.reserve(to.target.dyno, asker);
    request.forward(owner.caller, addRequestId, this.#startMs, this.#compresses);
    link.wire.attach(this).writeBuilt(request.out);
  }

  onData(data: Buffer): void {
    const { wire } = this.#link;
    // Input that arrives before the request has left cannot be its response.
    if (wire.unsentBytes === 0 && wire.isQuiet && this.#isSimple(data)) return this.#respond();
    this.#handOver();
    wire.receiver?.onData(data);
  }

  onEnd(): void {
    this.#handOver();
    this.#link.wire.receiver?.onEnd();
  }

  onClose(): void {
    this.#handOver();
    this.#link.wire.receiver?.onClose();
  }

  onGone(): void {
    this.#handOver().onGone();
  }

  onOverdue(): void {
    const exchange = this.#handOver();
    // With the app's own timeout, the exchange becomes due later.
    if (this.#policy?.timeoutMs === undefined) exchange.onDue();
  }

  onMakeWay(dyno: DynoId): void {
    if (dyno === this.#to.target.dyno) this.#handOver().makeWay(dyno);
  }

  // Without a body in either direction so far, nothing waits for these events.
  onBody(): void {}
  onBodyEnd(): void {}
  onBadBody(): void {}
  onDrain(): void {}
  onClientDrain(): void {}

  #isSimple(data: Buffer): boolean {
    return response.read(data) && (!this.#compresses || response.negotiate(this.#request.hasAcceptEncoding));
  }

  #respond(): void {
    const core = this.#core;
    const link = this.#link;
    const { app, target, dynoPart } = this.#to;
    const now = eventTime();
    const ms = now - this.#sentAt;
    const keepsAlive = !this.closes && this.#inbound.mayKeepAlive;
    const isStrict = this.#policy !== undefined && this.#owner.caller.protocol === 'https';
    response.forward(keepsAlive, httpDate, isStrict ? this.#policy.hsts : null);
    core.requests.count(app, response.status, ms);
    const line = core.logs.beginLine(app, eventDate());
    addSimpleLogLine(line, this.#request, response, ms, dynoPart, this.#owner.ending);
    core.logs.endLine();
    recycle(this.#request);
    link.heardAt = now;
    link.pool.giveBack(link, now, response.status);
    this.#inbound.writeBuilt(response.out);
    core.routes.queues.answer(this.#queue, this.#ticket, this.#sentAt);
    core.routes.release(target.dyno, this.#asker);
    this.#inbound.endResponse(keepsAlive);
  }

  #handOver(): Exchange {
    const request = this.#request;
    const { app, target } = this.#to;
    const head = parseRequestHead(request.text, true);
    if (head.tag === 'rejected') throw new Error(`The full parser rejected a simple request: ${head.reason}`);
    const exchange = this.#owner.startExchange(this.#inbound, head, app, {
      target,
      link: this.#link,
      queue: this.#queue,
      ticket: this.#ticket,
      reservation: this.#core.routes.reserved(target.dyno, this.#asker),
      policy: this.#policy,
      requestId: request.id,
      startMs: this.#startMs,
      sentAt: this.#sentAt,
    });
    recycle(request);
    this.#inbound.handOver(exchange);
    return exchange;
  }
}
