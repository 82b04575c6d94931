import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { IDEMPOTENT } from '../../../../src/network/routing/reuse.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { joinsBacklog, type Ticket } from '../../../../src/network/routing/backlog.ts';
import { eventTime } from '../io/event-time.ts';
import type { Queue, Waiter } from './queues.ts';
import type { Reservation } from './reservation.ts';
import { Attempt, type AttemptOwner } from './attempt.ts';
import { isRepeatable, type Failure } from './failures.ts';
import type { HeadStart } from '../clients/head-start.ts';
import { Hedge } from '../links/hedge.ts';
import type { Plan, Refusal } from './plan.ts';
import type { RequestRelay } from './request-relay.ts';
import type { RouterCore } from '../router-core.ts';
import { Upstream, type UpstreamOwner } from '../dynos/upstream.ts';
import { wireOf, type Wire } from '../io/wire.ts';

/**
 * `held`: waiting for a dyno. `queued`: waiting for a turn at the chosen one.
 * `awaiting`: sending the request and waiting. `responding`: streaming the response.
 */
export type Phase = 'held' | 'queued' | 'connecting' | 'awaiting' | 'responding' | 'tunnel' | 'done';

export interface DispatchOwner extends UpstreamOwner {
  readonly phase: Phase;
  enter(phase: Phase): void;
  /** The attempt failed. Call `retry`, unless the client already has part of the response. */
  fail(failure: Failure): void;
  refuse(refusal: Refusal): void;
}

/** Gets one request to a dyno: holds it, connects, hedges, and asks the plan for another dyno if a retry is safe. */
export class Dispatch implements AttemptOwner, Waiter {
  attempt: Attempt | null = null;
  upstream: Upstream | null = null;
  readonly #core: RouterCore;
  readonly #head: RequestHead;
  readonly #plan: Plan;
  readonly #request: RequestRelay;
  readonly #owner: DispatchOwner;
  /** Null if the request does not join the dyno's backlog. */
  #queue: Queue | null = null;
  #queued: { readonly target: RouteTarget; readonly reservation: Reservation } | null = null;
  #ticket: Ticket | null = null;
  #hedge: Hedge | null = null;
  #stopHolding: (() => void) | null = null;

  constructor(core: RouterCore, head: RequestHead, plan: Plan, request: RequestRelay, owner: DispatchOwner) {
    this.#core = core;
    this.#head = head;
    this.#plan = plan;
    this.#request = request;
    this.#owner = owner;
  }

  /** @param isOverdue the request's hold timeout has expired */
  next(isOverdue: boolean): void {
    if (isOverdue) this.#stopHolding?.();
    this.#request.close();
    const step = this.#plan.next(isOverdue);
    if (step.tag === 'refuse') return this.#owner.refuse(step.refusal);
    if (step.tag === 'try') return this.#try(step.target);
    this.#owner.enter('held');
    this.#stopHolding = this.#core.routes.hold(step.until, () => this.next(false), this.#plan.asker.client);
  }

  resume({ target, reservation, link, sentAt, queue, ticket }: HeadStart): void {
    this.#queue = queue;
    this.#ticket = ticket;
    this.attempt = new Attempt(this.#core, target, reservation, this);
    this.attempt.resume(link, sentAt);
    this.upstream = new Upstream(link.wire, this.#head.method, true, this.#owner);
    this.upstream.isKept = true;
  }

  retry(failure: Failure): void {
    const { attempt } = this;
    if (attempt === null) return;
    this.#plan.onFailure(attempt.target, failure, attempt.isReused);
    // The hedge has already sent the request to another dyno.
    if (this.#hedge?.isSent === true) return this.#takeOver();
    this.end();
    if (this.#canRepeat(failure)) this.next(false);
    else this.#owner.refuse(failure);
  }

  /** Repeats the request on a new connection if it went out on a kept one, and may run twice. Returns whether it did. */
  replaceStale(): boolean {
    if (this.attempt?.mayBeStale !== true) return false;
    if (!IDEMPOTENT.has(this.#head.method) || !this.#request.canReplay) return false;
    this.#redial(this.attempt);
    return true;
  }

  /** Repeats the request on a connection that the dyno is asked to close. */
  repeatUnshared(): void {
    if (this.attempt === null) return;
    this.attempt.isShared = false;
    this.#redial(this.attempt);
  }

  /** Drops the response, and sends the request again as the plan now builds it. */
  startOver(): void {
    this.end();
    this.next(false);
  }

  /** Call when the response starts. */
  hear(): void {
    if (this.#queue !== null && this.#ticket !== null)
      this.#core.routes.queues.answer(this.#queue, this.#ticket, this.attempt?.sentAt ?? eventTime());
    this.#ticket = null;
    this.attempt?.hear();
    this.#dropHedge();
  }

  /** Like `replaceStale`, after an invalid head. On a kept connection, that may be the rest of the last response. */
  replaceGarbled(): boolean {
    if (this.attempt?.mayBeStale !== true) return false;
    if (this.upstream?.hasStrayBytes !== true) this.stopSharing();
    // The app has probably run the request, so repeat it only if it changes nothing.
    return (this.#head.method === 'GET' || this.#head.method === 'HEAD') && this.replaceStale();
  }

  /** Gives all later requests to this dyno their own connection. Returns false if this request had its own. */
  stopSharing(): boolean {
    if (this.attempt?.isShared !== true) return false;
    this.#core.pools.of(this.attempt.target.dyno).close();
    return true;
  }

  /** Offers the connection to later requests. */
  giveBack(status: number): void {
    if (this.attempt?.giveBack(status) === true) this.upstream = null;
  }

  end(): void {
    this.#stopHolding?.();
    this.#dropHedge();
    this.#dropUpstream();
    this.#leaveQueue();
    this.attempt?.end();
  }

  get isStranded(): boolean {
    if (this.#queued === null) return false;
    return !this.#queued.reservation.isCurrent() || this.#core.routes.view.isEjected(this.#queued.target);
  }

  onTurn(): void {
    if (this.#queued === null) return;
    if (this.isStranded) return this.startOver();
    const { target, reservation } = this.#queued;
    this.#queued = null;
    this.#connect(target, reservation);
  }

  onOpen({ target, connectMs, isShared, mayBeStale }: Attempt, wire: Wire): void {
    const hasBody = this.#head.body !== 0;
    // If there is a body, do not ask the dyno to close. Closing mid-upload would reset the connection and lose an early
    // response. Behind a login, ask anyway: a server that ignores the body would run it as a request that nobody checked.
    const closes = !isShared && (!hasBody || (target.local && this.#core.keepalives.hasLogin(target.dyno)));
    const headText = this.#plan.requestHead(target, connectMs ?? 0, closes);
    this.#owner.enter('awaiting');
    wire.hearOut(hasBody);
    this.upstream = new Upstream(wire, this.#head.method, target.local, this.#owner);
    this.upstream.isKept = mayBeStale;
    this.#request.open(this.upstream, headText, target.local);
  }

  onFailure(_attempt: Attempt, failure: Failure): void {
    // Keep waiting if the request cannot be retried. The response may still arrive.
    if (failure === 'peer-silent' && !this.#canRepeat(failure)) return;
    this.#owner.fail(failure);
  }

  onDoubt(attempt: Attempt): void {
    const { body, upgrade } = this.#head;
    const { phase } = this.#owner;
    // Nothing has been sent yet, so it is safe to switch to another peer.
    if (phase === 'connecting' && this.#plan.elsewhere(attempt.target) !== null)
      return this.retry('peer-timeout');
    if (phase !== 'awaiting' || this.#hedge !== null || body !== 0 || upgrade !== null) return;
    // A host that stalls for a moment, as when dynos boot, is still working on the request.
    if (attempt.hasArrived) return;
    const target = this.#plan.mayRepeat ? this.#plan.elsewhere(attempt.target) : null;
    if (target === null) return;
    this.#hedge = new Hedge(
      this.#core,
      this.#plan,
      target,
      () => this.#takeOver(),
      () => (this.#hedge = null),
    );
  }

  #try(target: RouteTarget): void {
    const { routes } = this.#core;
    const reservation = routes.reservation(target, this.#plan.asker);
    this.#queue = !this.#plan.isRelay && joinsBacklog(this.#head) ? routes.queues.of(target.dyno) : null;
    if (this.#queue === null || this.#queue.isOpen(eventTime())) return this.#connect(target, reservation);
    this.#owner.enter('queued');
    this.#queued = { target, reservation };
    routes.queues.wait(this.#queue, this);
  }

  #leaveQueue(): void {
    if (this.#ticket !== null) {
      const now = eventTime();
      this.#queue?.abandon(this.#ticket, now - (this.attempt?.sentAt ?? now), now);
      this.#ticket = null;
    }
    if (this.#queued === null) return;
    const { reservation } = this.#queued;
    this.#queued = null;
    this.#queue?.remove(this);
    reservation.leave();
  }

  #connect(target: RouteTarget, reservation: Reservation): void {
    this.#owner.enter('connecting');
    this.#ticket = this.#queue?.send() ?? null;
    this.attempt = new Attempt(this.#core, target, reservation, this);
    this.attempt.isUpgrade = this.#head.upgrade !== null;
    this.attempt.start(this.#plan.visit, this.#head);
  }

  #redial(attempt: Attempt): void {
    this.#owner.enter('connecting');
    this.#request.close();
    this.#dropUpstream();
    attempt.redial();
  }

  /** Replaces the current attempt with the hedge. */
  #takeOver(): void {
    const hedge = this.#hedge;
    const socket = hedge?.release(this);
    if (hedge === null || socket == null) return;
    this.#hedge = null;
    this.end();
    this.attempt = hedge.attempt;
    this.upstream = new Upstream(wireOf(socket), this.#head.method, hedge.attempt.target.local, this.#owner);
  }

  #canRepeat(failure: Failure): boolean {
    return this.#request.canReplay && isRepeatable(failure, this.#plan.mayRepeat);
  }

  #dropHedge(): void {
    this.#hedge?.end();
    this.#hedge = null;
  }

  #dropUpstream(): void {
    // Next time, such bytes could arrive late enough to pass for another client's response.
    if (this.upstream?.hasStrayBytes === true && this.attempt?.isShared === true)
      this.#core.pools.of(this.attempt.target.dyno).onStrayBytes();
    this.upstream?.destroy();
    this.upstream = null;
  }
}
