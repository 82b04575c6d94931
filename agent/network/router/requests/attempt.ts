import type { Fate } from '../../../../src/network/routing/link-request.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { mayShareConnection } from '../../../../src/network/routing/reuse.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Timed } from '../io/deadlines.ts';
import { dialDyno } from '../dynos/dial-dyno.ts';
import type { DynoLink } from '../dynos/dyno-pool.ts';
import { eventTime } from '../io/event-time.ts';
import type { Failure } from './failures.ts';
import type { Unanswered } from '../links/inquiries.ts';
import type { PeerLink } from '../links/peer-link.ts';
import type { RouterCore } from '../router-core.ts';
import type { Reservation } from './reservation.ts';
import { wireOf, type Wire } from '../io/wire.ts';
import type { Visit } from '../../../../src/network/routing/entrance.ts';
import { dynoWay, type DynoWay } from '../dynos/dyno-way.ts';
import { BufferingConnection, isBuffered } from '../bodies/buffering-connection.ts';
import { DIAL_TRIPS } from '../links/peer-links.ts';

/** Receives an attempt's events. An attempt can still fail after opening if the dyno's peer disappears. */
export interface AttemptOwner {
  onOpen(attempt: Attempt, wire: Wire): void;
  /** After `peer-silent`, the response may still arrive, so the attempt continues unless the owner ends it. */
  onFailure(attempt: Attempt, failure: Failure): void;
  /** The far router is slow to accept the connection or to answer an inquiry. */
  onDoubt(attempt: Attempt): void;
}

/** One attempt to reach a dyno. Holds a reservation and connects either directly or through the dyno's peer. */
export class Attempt implements Timed, Unanswered {
  readonly target: RouteTarget;
  owner: AttemptOwner;
  /** Upgrades always reach the dyno in HTTP/1.1, because few servers offer them in HTTP/2. */
  isUpgrade = false;
  /** Link to the far router. Null while connecting and for a local dyno. */
  link: PeerLink | null = null;
  /** The connection to a local dyno may carry other requests. */
  isShared = false;
  /** The far router has said that it got the request. */
  hasArrived = false;
  connectMs: number | null = null;
  /** When the connection became ready for the request, in monotonic ms. */
  sentAt: number | null = null;
  /** When connecting counts as slow or, once connected, when to send an inquiry. In monotonic ms. */
  dueAt = Infinity;
  slot = 0;
  readonly #core: RouterCore;
  readonly #reservation: Reservation;
  #startedAt = eventTime();
  #dynoLink: DynoLink | null = null;
  /** `new` and `kept` describe a connection to a local dyno that has not answered yet. */
  #local: 'none' | 'new' | 'kept' = 'none';
  #way: DynoWay | null = null;
  #isEnded = false;
  #isGone = false;
  #stopConnecting: () => void = nothing;
  #stopWatching: () => void = nothing;
  #stopAsking: () => void = nothing;

  constructor(core: RouterCore, target: RouteTarget, reservation: Reservation, owner: AttemptOwner) {
    this.#core = core;
    this.target = target;
    this.#reservation = reservation;
    this.owner = owner;
  }

  /** Whether the connection came from the pool, where it may have died unnoticed. */
  get isReused(): boolean {
    return this.link?.isReused ?? false;
  }

  /**
   * @param visit null for a TCP connection, which goes to the target's port as it is
   * @param head without it, the request gets its own connection to a local dyno
   */
  start(visit: Visit | null = null, head: RequestHead | null = null): void {
    const { keepalives, links, routes, settings } = this.#core;
    const way = this.target.local && visit !== null ? dynoWay(this.#core, this.target, visit) : null;
    if (way === 'no-such-port') return queueMicrotask(() => this.#fail('closed'));
    this.#way = way;
    if (
      !this.isUpgrade &&
      way?.isPlainMain !== false &&
      routes.table?.http2Dynos?.includes(this.target.dyno) === true
    )
      return this.#openStream();
    if (head?.body === 'chunked' && isBuffered(this.#core, this.target)) return this.#openBuffered();
    if (this.target.local) {
      const pool = way?.pool ?? this.#core.pools.of(this.target.dyno);
      const mayShare = head !== null && mayShareConnection(head, keepalives.ofDyno(this.target.dyno));
      this.isShared = mayShare && pool.isSharing(this.#startedAt);
      this.#dynoLink = this.isShared ? pool.take() : null;
      if (this.#dynoLink === null) return this.#dialDyno(null);
      this.#local = 'kept';
      return this.#open(this.#dynoLink.wire);
    }
    this.#stopWatching = routes.watch(() => this.#onTable());
    this.dueAt = this.#startedAt + this.#slowDialMs;
    this.#core.silences.add(this);
    const stop = links.acquire(this.target, this.#reservation.app ?? this.target.dyno, (result) => {
      if (typeof result === 'string') return this.#fail(result);
      this.link = result;
      this.dueAt = eventTime() + settings.askMs + links.travelMs(this.target.peer, 0);
      this.#open(wireOf(result.socket));
    });
    if (this.sentAt === null && !this.#isEnded) this.#stopConnecting = stop;
  }

  /** Like `start`, for a request that is already on its way. */
  resume(link: DynoLink, sentAt: number): void {
    this.isShared = true;
    this.#dynoLink = link;
    this.#local = 'kept';
    this.#startedAt = this.sentAt = sentAt;
    this.connectMs = 0;
  }

  /** Whether the dyno may have given up on this kept connection before the request arrived. */
  get mayBeStale(): boolean {
    return this.#local === 'kept';
  }

  /** Replaces a stale connection. If the dyno is gone, this request may have crashed it, which counts as `closed`. */
  redial(): void {
    this.#local = 'none';
    this.#dialDyno('closed');
  }

  /** Offers the connection for reuse after a flawless exchange. Returns false if the caller must close it. */
  giveBack(status: number): boolean {
    if (this.link !== null) this.#core.links.giveBack(this.link);
    else if (this.isShared && this.#dynoLink !== null)
      this.#dynoLink.pool.giveBack(this.#dynoLink, eventTime(), status);
    else return false;
    return true;
  }

  /** Stops inquiries once the response starts. Any later silence is attributed to the dyno. */
  hear(): void {
    if (this.#local === 'kept' && this.#dynoLink !== null) this.#dynoLink.heardAt = eventTime();
    if (this.#local === 'new') this.#dynoLink?.pool.settle();
    this.#local = 'none';
    this.#stopAsking();
    if (!this.target.local) this.#core.silences.delete(this);
  }

  /** Releases the reservation. The owner is responsible for a connection that is already open. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.hear();
    this.#stopWatching();
    this.#stopConnecting();
    this.#reservation.leave();
  }

  onDue(): void {
    this.dueAt = Infinity;
    if (this.link === null) this.#onSlowDial();
    else this.#stopAsking = this.#core.inquiries.add(this.link, this);
  }

  get #slowDialMs(): number {
    const { settings, links } = this.#core;
    return settings.askMs + settings.doubtMs + links.travelMs(this.target.peer, DIAL_TRIPS);
  }

  /** A doubt takes the peer away from all apps, so waiting behind dials that succeed must not raise one. */
  #onSlowDial(): void {
    const dueAt = this.#core.links.reachedAt(this.target.peer) + this.#slowDialMs;
    if (dueAt > eventTime()) this.dueAt = dueAt;
    else this.onDoubt();
  }

  onFate(fate: Fate | null): void {
    const { askMs, askAgainMs } = this.#core.settings;
    this.dueAt =
      eventTime() + (fate === null ? askMs : askAgainMs) + this.#core.links.travelMs(this.target.peer, 0);
    if (fate === 'passed') this.hasArrived = true;
    if (fate === 'missed') return this.#fail('peer-missed');
    // The response may still be in transit after the first `gone`, so fail only on the second.
    if (fate === 'gone' && this.#isGone) this.#fail('peer-lost');
    this.#isGone = fate === 'gone';
  }

  onDoubt(): void {
    if (!this.#isEnded) this.owner.onDoubt(this);
  }

  onSilence(): void {
    this.dueAt = eventTime() + this.#core.settings.askAgainMs;
    if (this.link !== null) this.link.isCut = true;
    this.#fail('peer-silent');
  }

  #dialDyno(failure: Failure | null): void {
    const { pools, settings } = this.#core;
    const pool = this.#way?.pool ?? pools.of(this.target.dyno);
    const done = (result: Wire | Failure): void => {
      if (typeof result === 'string') return this.#fail(failure ?? result);
      this.#local = 'new';
      this.#dynoLink = pool.add(result, eventTime());
      this.#open(result);
    };
    this.#stopConnecting = this.#way?.dial(done) ?? dialDyno(this.target, settings.connectMs, done);
  }

  #open(wire: Wire): void {
    this.sentAt = eventTime();
    this.connectMs = this.sentAt - this.#startedAt;
    this.#stopConnecting = nothing;
    this.owner.onOpen(this, wire);
  }

  /** Connects before the body arrives, while the request can still go to another dyno. */
  #openBuffered(): void {
    const dial = this.#way?.dial;
    const done = (result: Wire | Failure): void => {
      if (typeof result === 'string') return this.#fail(result);
      this.#open(wireOf(new BufferingConnection(this.#core, this.target, result.release(), dial)));
    };
    this.#stopConnecting = dial?.(done) ?? dialDyno(this.target, this.#core.settings.connectMs, done);
  }

  #openStream(): void {
    const { dynoSessions, settings } = this.#core;
    this.#stopConnecting = dynoSessions.open(this.target, settings.connectMs, (result) =>
      typeof result === 'string' ? this.#fail(result) : this.#open(wireOf(result)),
    );
  }

  #fail(failure: Failure): void {
    if (!this.#isEnded) this.owner.onFailure(this, failure);
  }

  /**
   * A remote dyno leaves the table when it is draining or its peer is dead. A network partition produces no socket
   * error, so check now instead of making the client wait for a timeout.
   */
  #onTable(): void {
    if (this.#reservation.isCurrent()) return;
    if (this.link === null) return this.#fail('peer-missed');
    this.#stopWatching();
    this.#core.links.check(this.link, (isThere) => {
      if (!isThere) this.#fail('peer-lost');
    });
  }
}

function nothing(): void {
  // There is nothing to stop.
}
