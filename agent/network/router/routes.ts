import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import type { RouterView } from '../../../src/network/routing/decide.ts';
import { shareOf } from '../../../src/network/routing/client-of.ts';
import { keepUnheard } from '../../../src/network/routing/keep-unheard.ts';
import { isPrivateName, matchHostname } from '../../../src/network/routing/match-hostname.ts';
import type { RouteTable, RouteTarget } from '../../../src/network/routing/table.ts';
import { Activity } from './control/activity.ts';
import { Draws } from './requests/draws.ts';
import { Ejections } from './dynos/ejections.ts';
import { Loads, type Asker } from './requests/loads.ts';
import { Queues } from './requests/queues.ts';
import { eventTime } from './io/event-time.ts';
import { Replacements } from './links/replacements.ts';
import type { Reservation } from './requests/reservation.ts';
import type { PageTable } from '../../../src/network/routing/custom-pages.ts';
import { Roster, type Listed } from './io/roster.ts';

/** Key of a wait queue: an app, one client of an app, an internal port or the first route table. */
export type Awaited = AppId | `${AppId} of ${string}` | `port ${string}` | 'table';

/** The queue for a client that has used up its share of an app's capacity. */
export function queueOf(app: AppId, client: string): Awaited {
  return `${app} of ${client}`;
}

type Limits = { readonly inFlightPerDynoMax: number; readonly upgradesPerDynoMax: number };

/**
 * The router's routing state: the agent's latest table, requests in flight, recently failed dynos, and the requests
 * waiting for any of these to change.
 */
export class Routes {
  pages: PageTable = {};
  #table: RouteTable | null = null;
  #members: ReadonlySet<string> = new Set();
  #lastMatch: { readonly host: string; readonly app: AppId | null; readonly isPrivate: boolean } | null =
    null;
  readonly loads = new Loads();
  readonly queues = new Queues();
  readonly draws = new Draws();
  readonly activity = new Activity();
  readonly replacements = new Replacements();
  readonly #ejected = new Ejections<DynoId>();
  /** Each queue maps a request's wake callback to its client. */
  readonly #held = new Map<Awaited, Map<() => void, string>>();
  readonly #drains = new Map<DynoId, (() => void)[]>();
  /** Drained dynos, whose late requests go elsewhere. This is permanent because dyno ids are never reused. */
  readonly #closed = new Set<DynoId>();
  readonly view: RouterView;
  /** For requests that ask for an upgrade. */
  readonly upgradeView: RouterView;
  readonly #isAvoided: (target: RouteTarget) => boolean;
  readonly #watchers = new Roster<Listed & { readonly onTable: () => void }>();

  /** @param isAvoided whether a target's peer is currently unreachable */
  constructor(limits: Limits, isAvoided: (target: RouteTarget) => boolean = () => false) {
    this.#isAvoided = isAvoided;
    const { requests, upgrades } = this.loads.dynos;
    const isEjected = (target: RouteTarget): boolean => this.#isEjected(target);
    const recentMs = ({ dyno }: RouteTarget): number =>
      this.queues.of(dyno).responseTime.recentMs(eventTime());
    this.view = {
      inFlight: (target) => requests.get(target.dyno),
      inFlightMax: limits.inFlightPerDynoMax,
      isEjected,
      recentMs,
      isBrief: true,
    };
    this.upgradeView = {
      inFlight: (target) => upgrades.get(target.dyno),
      inFlightMax: limits.upgradesPerDynoMax,
      isEjected,
      recentMs,
      isBrief: false,
    };
  }

  /** Null until the agent has sent the first one. */
  get table(): RouteTable | null {
    return this.#table;
  }

  setTable(table: RouteTable): void {
    this.#table = keepUnheard(this.#table, table);
    this.#lastMatch = null;
    this.#members = new Set(table.members);
    this.loads.tidy();
    this.queues.follow(this.#table);
    this.replacements.follow(table);
    this.activity.follow(table);
    for (const dyno of this.#closed) {
      if (!Object.hasOwn(table.localDynos, dyno)) this.#closed.delete(dyno);
    }
    this.#watchers.each(({ onTable }) => onTable());
    this.wakeAll();
  }

  /** Calls `onTable` after each new table. Returns an unsubscribe function. */
  watch(onTable: () => void): () => void {
    const watcher = { slot: 0, onTable };
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Finds the app for a Host header. Remembers the last answer, because busy sites are asked for many times in a row. */
  appAt(host: string): AppId | null {
    if (this.#lastMatch?.host !== host && this.#table !== null)
      this.#lastMatch = {
        host,
        app: matchHostname(this.#table, host),
        isPrivate: isPrivateName(this.#table, host),
      };
    return this.#lastMatch?.app ?? null;
  }

  /** Whether a Host header names an app by one of its private names. */
  isPrivate(host: string): boolean {
    return this.appAt(host) !== null && this.#lastMatch?.isPrivate === true;
  }

  isMember(peer: PeerId): boolean {
    return this.#members.has(peer);
  }

  /** Looks up a local dyno for another router. Returns null if it is unknown or drained. */
  localTarget(dyno: DynoId): RouteTarget | null {
    const table = this.#table;
    if (table === null || this.#closed.has(dyno) || !Object.hasOwn(table.localDynos, dyno)) return null;
    const address = table.localDynos[dyno];
    return address === undefined
      ? null
      : { host: address.host, port: address.port, dyno, name: dyno, peer: table.self, local: true };
  }

  /** Counts one request against a dyno until `leave` is called. */
  reservation({ dyno }: RouteTarget, asker: Asker): Reservation {
    this.reserve(dyno, asker);
    return this.reserved(dyno, asker);
  }

  /** Counts one request against a dyno until `release` is called. */
  reserve(dyno: DynoId, asker: Asker): void {
    this.loads.add(dyno, asker);
    if (asker.app !== null) this.activity.note(asker.app);
  }

  /** Takes over an earlier call of `reserve`. */
  reserved(dyno: DynoId, asker: Asker): Reservation {
    const { app } = asker;
    return {
      app,
      isCurrent: () => app === null || isAmong(this.#table?.apps[app]?.up, dyno),
      leave: () => this.release(dyno, asker),
    };
  }

  eject(dyno: DynoId, ms: number): void {
    this.#ejected.add(dyno, ms, () => this.wakeAll());
  }

  heldCount(what: Awaited): number {
    return this.#held.get(what)?.size ?? 0;
  }

  /** Whether the queue has room for another request, and the client is within its share of the queue. */
  mayHold(what: Awaited, client: string, heldMax: number): boolean {
    const waiting = this.#held.get(what);
    const share = shareOf(heldMax);
    if (waiting === undefined || waiting.size < share) return true;
    if (waiting.size >= heldMax) return false;
    return waiting.values().reduce((count, each) => count + (each === client ? 1 : 0), 0) < share;
  }

  /** Calls `wake` once, on the next change for this queue. Returns a cancel function. */
  hold(what: Awaited, wake: () => void, client = ''): () => void {
    let waiting = this.#held.get(what);
    if (waiting === undefined) this.#held.set(what, (waiting = new Map()));
    waiting.set(wake, client);
    this.activity.note(what);
    return () => {
      waiting.delete(wake);
      if (waiting.size === 0 && this.#held.get(what) === waiting) this.#held.delete(what);
    };
  }

  /** Calls `done` once a local dyno has no requests in flight, and routes no more to it. */
  whenDrained(dyno: DynoId, done: () => void): void {
    this.#drains.set(dyno, [...(this.#drains.get(dyno) ?? []), done]);
    if (!this.loads.isAt(dyno)) this.#settleDrain(dyno);
  }

  release(dyno: DynoId, asker: Asker): void {
    const { app, client, isUpgrade } = asker;
    this.loads.remove(dyno, asker);
    if (this.#drains.size > 0 && !this.loads.isAt(dyno)) this.#settleDrain(dyno);
    // Upgrades never wait for capacity, so a finished upgrade wakes nothing.
    if (app === null || isUpgrade || this.#held.size === 0) return;
    this.#wakeOne(app);
    this.#wakeOne(queueOf(app, client));
  }

  #settleDrain(dyno: DynoId): void {
    const waiting = this.#drains.get(dyno);
    if (waiting === undefined) return;
    this.#drains.delete(dyno);
    if (this.#table !== null && Object.hasOwn(this.#table.localDynos, dyno)) this.#closed.add(dyno);
    for (const done of waiting) done();
  }

  #isEjected(target: RouteTarget): boolean {
    const { dyno, local } = target;
    return this.#closed.has(dyno) || this.#ejected.has(dyno) || (!local && this.#isAvoided(target));
  }

  /** Wakes each held request once. Iterates over a copy because a woken request may be held again. */
  wakeAll(): void {
    for (const what of this.#held.keys().toArray()) this.wake(what);
  }

  /** Wakes everything in one queue. */
  wake(what: Awaited): void {
    const waiting = this.#held.get(what);
    if (waiting === undefined) return;
    this.#held.delete(what);
    for (const wake of waiting.keys()) wake();
  }

  #wakeOne(what: Awaited): void {
    const waiting = this.#held.get(what);
    const first = waiting?.keys().next().value;
    if (waiting === undefined || first === undefined) return;
    waiting.delete(first);
    if (waiting.size === 0) this.#held.delete(what);
    first();
  }
}

export function isAmong(up: readonly RouteTarget[] | undefined, dyno: DynoId): boolean {
  return up?.some((target) => target.dyno === dyno) ?? false;
}
