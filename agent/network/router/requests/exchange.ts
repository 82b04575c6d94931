import type { DynoId } from '../../../../src/ids.ts';
import { makeWay } from '../../../../src/network/routing/make-way.ts';
import { QUEUE_TIMEOUTS } from '../../../../src/network/routing/dyno-queue.ts';
import type { HCode } from '../../../../src/lib/reports/router-codes.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import type { ResponseHead } from '../../../../src/network/routing/http1/response-head.ts';
import { valueOf } from '../../../../src/network/routing/http1/http-syntax.ts';
import { ERROR_HEADER } from '../../../../src/network/routing/http1/rewrite.ts';
import { leavesOpen, READ_ONLY } from '../../../../src/network/routing/reuse.ts';
import type { Timed } from '../io/deadlines.ts';
import { Dispatch, type DispatchOwner, type Phase } from './dispatch.ts';
import { eventTime } from '../io/event-time.ts';
import { codeOfRefusal, parseFarFailure, type Failure } from './failures.ts';
import type { HeadStart } from '../clients/head-start.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Responder } from '../clients/responder.ts';
import { OpenEndedResponse } from './open-ended-response.ts';
import type { Plan, Refusal } from './plan.ts';
import { RequestRelay } from './request-relay.ts';
import { keepsAlive, ResponseRelay } from './response-relay.ts';
import type { RouterCore } from '../router-core.ts';
import { Tunnel } from './tunnel.ts';

/** After an early response, bodies up to this size are read to the end so that the connection can be reused. */
const REST_BYTES_MAX = 64 * 1024;

/** Proxies one request and its response. Streams in both directions and enforces Heroku's timeouts. */
export class Exchange implements Responder, DispatchOwner, Timed {
  dueAt = Infinity;
  slot = 0;
  phase: Phase = 'connecting';
  readonly #core: RouterCore;
  readonly #inbound: Inbound;
  readonly #head: RequestHead;
  readonly #plan: Plan;
  readonly #request: RequestRelay;
  readonly #response: ResponseRelay;
  readonly #dispatch: Dispatch;
  /** When the request first had no dyno. One that outlasts its dyno's drain is old by then. */
  #heldAt: number | null = null;
  #queuedAt = 0;
  #queuedMs = 0;
  /** The dyno's response is delimited only by the connection closing. */
  #endsWithDyno = false;
  #openEnded: OpenEndedResponse | null = null;
  /** The dyno responded before it had the whole request, so it may take the rest for another request. */
  #isAnsweredEarly = false;

  constructor(
    core: RouterCore,
    inbound: Inbound,
    head: RequestHead,
    plan: Plan,
    start: HeadStart | null = null,
  ) {
    this.#core = core;
    this.#inbound = inbound;
    this.#head = head;
    this.#plan = plan;
    this.#request = new RequestRelay(inbound, head, plan, core.settings.replayBytesMax);
    this.#response = new ResponseRelay(core, inbound, head, plan);
    this.#dispatch = new Dispatch(core, head, plan, this.#request, this);
    core.deadlines.add(this);
    if (start === null) this.#dispatch.next(false);
    else {
      this.phase = 'awaiting';
      this.dueAt = start.sentAt + plan.firstByteMs;
      this.#dispatch.resume(start);
    }
  }

  // ---- the request

  onBody(chunk: Buffer): void {
    this.#request.push(chunk);
    this.#touch();
  }

  onBodyEnd(): void {
    this.#request.isDone = true;
    this.#touch();
  }

  onBadBody(): void {
    if (this.phase === 'responding') this.#break('H26');
    else this.refuse('H26');
  }

  onUpstreamDrain(): void {
    this.#request.onDrain();
    this.#touch();
  }

  onGone(): void {
    if (this.phase !== 'done' && this.phase !== 'tunnel') this.#finish('H27');
  }

  // ---- the response

  onInformation(head: ResponseHead): void {
    if (head.status === 100) this.#request.accept();
    else this.#response.inform(head);
  }

  onHead(head: ResponseHead): void {
    if (announcesClose(head) && this.#dispatch.replaceStale()) return;
    const failure =
      this.#dispatch.attempt?.target.local === false ? valueOf(head.headers, ERROR_HEADER) : null;
    if (failure !== null) return this.fail(parseFarFailure(failure));
    this.#dispatch.hear();
    if (this.#plan.rephrase?.(head.status) === true) return this.#dispatch.startOver();
    const isOpenEnded = head.body === 'close' && leavesOpen(head) && this.#dispatch.stopSharing();
    if (isOpenEnded && READ_ONLY.has(this.#head.method) && !isEventStream(head)) {
      this.#openEnded = new OpenEndedResponse(head, eventTime());
      this.dueAt = this.#openEnded.dueAt;
    } else this.#respond(head);
  }

  #respond(head: ResponseHead): void {
    this.phase = 'responding';
    this.#endsWithDyno = head.body === 'close';
    this.#isAnsweredEarly =
      this.#head.body !== 0 &&
      this.#dispatch.attempt?.isShared === true &&
      (!this.#request.isDone || this.#dispatch.upstream?.wire.unsentBytes !== 0);
    if (this.#dispatch.upstream !== null) this.#dispatch.upstream.dechunks = this.#response.mustDechunk(head);
    this.#response.start(head, this.#inbound.mayKeepAlive && !this.#isRestUnwanted(head));
    this.#request.forget();
    this.#touch();
  }

  /** Whether the dyno rejected a large request mid-upload. `Connection: close` then lets the client skip the rest. */
  #isRestUnwanted({ status }: ResponseHead): boolean {
    const { body } = this.#head;
    return status >= 300 && !this.#request.isDone && (body === 'chunked' || body > REST_BYTES_MAX);
  }

  onResponseBody(chunk: Buffer): void {
    if (this.#openEnded !== null)
      return this.#openEnded.push(chunk) ? undefined : this.#dispatch.repeatUnshared();
    this.#response.body(chunk);
    this.#touch();
    if (this.#response.isBlocked) this.#dispatch.upstream?.wire.pause();
  }

  onFlush(): void {
    this.#response.flush();
  }

  onClientDrain(): void {
    this.#response.isBlocked = false;
    this.#touch();
    this.#dispatch.upstream?.wire.resume();
  }

  onEnd(isReusable: boolean): void {
    if (this.#openEnded !== null) {
      this.#respond(this.#openEnded.head);
      for (const chunk of this.#openEnded.chunks) this.#response.body(chunk);
    }
    if (isReusable && this.#request.isDone && !this.#isAnsweredEarly)
      this.#dispatch.giveBack(this.#response.status ?? 0);
    this.#response.end();
    this.#finish(null);
    this.#inbound.endResponse(this.#response.keepsAlive);
  }

  onUpgrade(head: ResponseHead, rest: Buffer): void {
    const wire = this.#dispatch.upstream?.wire;
    const dyno = wire?.release();
    if (dyno === undefined || this.#head.upgrade === null) return this.fail('malformed');
    this.phase = 'tunnel';
    wire?.hearOut(false);
    this.#dispatch.hear();
    this.#core.deadlines.delete(this);
    this.#response.switchProtocol(head);
    const client = this.#inbound.detach();
    if (client.rest !== null) dyno.write(client.rest);
    if (rest.length > 0) client.socket.write(rest);
    const dynoId = this.#dispatch.attempt?.target.dyno;
    const tunnel = new Tunnel(this.#core, client.socket, dyno, dynoId, this.#plan.idleMs, (isIdle) => {
      this.#response.bytes = tunnel.bytes + rest.length;
      this.#finish(isIdle ? 'H15' : null);
    });
  }

  onBroken(how: 'closed' | 'interrupted' | 'malformed' | 'oversized'): void {
    // A dyno that closes with unread input resets the connection, even if its response is complete.
    if (how === 'interrupted' && this.phase === 'responding' && this.#endsWithDyno && !this.#request.isDone)
      return this.onEnd(false);
    if (how === 'closed' ? this.#dispatch.replaceStale() : this.#dispatch.replaceGarbled()) return;
    const isPeerLost = how === 'closed' && this.#dispatch.attempt?.target.local === false;
    this.fail(isPeerLost ? 'peer-lost' : how);
  }

  // ---- timeouts

  enter(phase: Phase): void {
    this.#leaveQueue();
    if (phase === 'queued') this.#queuedAt = eventTime();
    this.phase = phase;
    this.#openEnded = null;
    // An attempt has its own connect timeout.
    this.dueAt = phase === 'held' ? (this.#heldAt ??= eventTime()) + this.#core.settings.holdMs : Infinity;
    if (phase === 'queued') this.dueAt = eventTime() + QUEUE_TIMEOUTS * this.#plan.firstByteMs;
    this.#touch();
  }

  #leaveQueue(): void {
    if (this.phase === 'queued') this.#queuedMs += eventTime() - this.#queuedAt;
  }

  /** Restarts the timeout after activity. */
  #touch(): void {
    if (this.#openEnded !== null) return;
    if (this.phase === 'awaiting' && this.#request.isDone) {
      this.dueAt = eventTime() + this.#plan.firstByteMs;
    } else if (this.phase === 'awaiting' || this.phase === 'responding') {
      this.dueAt = eventTime() + this.#plan.idleMs;
    }
  }

  onDue(): void {
    switch (this.phase) {
      case 'held':
        return this.#dispatch.next(true);
      case 'queued':
        return this.refuse('H11');
      case 'awaiting':
        if (this.#openEnded !== null) return this.#dispatch.repeatUnshared();
        return this.refuse(this.#request.isWaiting ? 'H28' : 'H12');
      case 'responding':
        return this.#break(this.#response.isBlocked ? 'H28' : 'H15');
      case 'connecting':
      case 'tunnel':
      case 'done':
    }
  }

  makeWay(dyno: DynoId): void {
    const { attempt } = this.#dispatch;
    const isResponding = this.phase === 'responding';
    if (attempt?.target.dyno !== dyno || (!isResponding && this.phase !== 'awaiting')) return;
    const now = eventTime();
    const way = makeWay({
      request: this.#head,
      isSent: this.#request.isDone,
      response: isResponding ? this.#response.head : null,
      bytes: this.#request.bytes + this.#response.bytes,
      isBlocked: this.#response.isBlocked || !(this.#request.isDone || this.#request.isWaiting),
      ageMs: now - (attempt.sentAt ?? now),
      quietMs: isResponding || !this.#request.isDone ? now - (this.dueAt - this.#plan.idleMs) : 0,
    });
    // After `no-such-dyno`, a near router of any version holds the request for the next dyno.
    if (way !== 'wait') this.fail(way === 'repeat' ? 'no-such-dyno' : 'interrupted');
  }

  // ---- failure and completion

  /** Handles a failed attempt by retrying or failing the request. */
  fail(failure: Failure): void {
    this.#response.stopWaiting();
    if (this.phase === 'responding' && !this.#response.isUnsent)
      return this.#break(failure === 'malformed' ? 'H17' : 'H18');
    if (this.phase !== 'done') this.#dispatch.retry(failure);
  }

  /** Sends the router's own error response. */
  refuse(refusal: Refusal): void {
    const isAlive = keepsAlive(this.#head) && this.#request.isDone && this.#inbound.mayKeepAlive;
    const reply = this.#plan.refusal(refusal, isAlive);
    this.#finish(refusal === 'no-such-app' || refusal === 'redirect' ? null : codeOfRefusal(refusal));
    if (reply === null) return this.#inbound.destroy();
    this.#inbound.write(reply);
    this.#inbound.endResponse(isAlive);
  }

  /** Aborts a response that has already started, so that the client can tell it is incomplete. */
  #break(code: HCode): void {
    this.#response.stopWaiting();
    this.#finish(code);
    if (this.#response.endsWithConnection) this.#inbound.cut();
    this.#inbound.destroy();
  }

  #finish(code: HCode | null): void {
    this.#leaveQueue();
    this.phase = 'done';
    this.#core.deadlines.delete(this);
    this.#dispatch.end();
    this.#response.close();
    const { attempt } = this.#dispatch;
    this.#plan.onDone({
      code,
      target: attempt?.target ?? null,
      status: this.#response.status,
      connectMs: attempt?.connectMs ?? null,
      serviceMs: attempt?.sentAt == null ? null : eventTime() - attempt.sentAt,
      bytes: this.#response.bytes,
      isUploading: !this.#request.isDone,
      queuedMs: this.#queuedMs,
    });
  }
}

/** Some servers send a 408 when they close an idle connection. A 408 that leaves it open is the app's own response. */
function announcesClose(head: ResponseHead): boolean {
  return head.status === 408 && (head.body === 'close' || !leavesOpen(head));
}

function isEventStream({ headers }: ResponseHead): boolean {
  return /^text\/event-stream/i.test(valueOf(headers, 'content-type') ?? '');
}
