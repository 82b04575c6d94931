import { backOffMs, NO_JITTER } from '../../../../src/back-off.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { Place } from '../../../../src/place.ts';
import type { RouteTable, RouteTarget } from '../../../../src/network/routing/table.ts';
import { dialLimits } from '../../../../src/network/routing/dial-turns.ts';
import type { Deadlines } from '../io/deadlines.ts';
import { dialPeer } from './dial-peer.ts';
import { DialQueue } from './dial-queue.ts';
import { dialWay, type DialFailure } from './dial-way.ts';
import { eventTime } from '../io/event-time.ts';
import { LostPeers } from './lost-peers.ts';
import { isSameWay, PeerLink, type Dialled, type Way } from './peer-link.ts';
import type { PeerTls } from './peer-tls.ts';
import { Probes } from './probes.ts';
import type { RouterSettings } from '../settings.ts';
import { travelMs } from '../../../../src/hosts/membership/timing.ts';

/** The round trips of a dial through a relay. A direct dial needs one fewer. */
export const DIAL_TRIPS = 3;

type Parts = {
  readonly tls: PeerTls;
  readonly relayPath: string;
  readonly settings: RouterSettings;
  readonly deadlines: Deadlines;
  /** Called when an avoided peer is reachable again. */
  readonly onBack: () => void;
};

/**
 * Pools mutual TLS connections to other peers' routers. Remembers the working path to each peer, and avoids unreachable
 * peers until a probe succeeds.
 */
export class PeerLinks {
  readonly lost: LostPeers;
  readonly #parts: Parts;
  /** Idle connections, most recently used last. */
  readonly #idle = new Map<PeerId, PeerLink[]>();
  readonly #dialQueues = new Map<PeerId, DialQueue<PeerLink>>();
  readonly #reachedAt = new Map<PeerId, number>();
  /** Peers that `dialAhead` is dialling, or has just dialled. */
  readonly #dialsAhead = new Set<PeerId>();
  /** The path that last worked for each peer. */
  readonly #ways = new Map<PeerId, Way>();
  /** One dyno per peer from the latest table, used to look up the peer's addresses. */
  #places: ReadonlyMap<PeerId, RouteTarget> = new Map();
  /** The addresses that failed for each avoided peer. */
  readonly #avoided = new Map<PeerId, RouteTarget>();
  #distancesMs: RouteTable['distancesMs'];
  readonly #returns: Probes<PeerId>;
  /** Probes for a direct path to peers that are reached through a relay. */
  readonly #shortcuts: Probes<PeerId>;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { peerRetryMs, peerRetryMsMax, directRetryMs, directRetryMsMax } = parts.settings;
    this.#returns = new Probes(peerRetryMs, peerRetryMsMax);
    this.#shortcuts = new Probes(directRetryMs, directRetryMsMax);
    this.lost = new LostPeers(parts.settings.lostPeerMs, (peer, places, withinMs, onAnswer) =>
      dialPeer(
        places,
        (way, each) => dialWay(parts, peer, way, each),
        { ...parts.settings, withinMs },
        (result) => {
          if (typeof result === 'string') return;
          result.socket.destroy();
          onAnswer();
        },
      ),
    );
  }

  /**
   * Gets an idle or new link to the target's peer and calls `done` once. Returns a function that cancels without
   * calling `done`.
   * @param owner the app or database that needs it. Owners take turns to dial
   */
  acquire(target: RouteTarget, owner: string, done: (result: PeerLink | DialFailure) => void): () => void {
    const { peer } = target;
    const take = (result: PeerLink | DialFailure): void => {
      if (typeof result !== 'string') result.requests += 1;
      done(result);
    };
    const idle = this.#takeIdle(peer, null);
    if (idle !== null) {
      take(idle);
      return () => {};
    }
    const queue =
      this.#dialQueues.get(peer) ??
      new DialQueue(() =>
        dialLimits(this.#parts.settings.dialsPerPeerMax, this.travelMs(peer, DIAL_TRIPS) > 0),
      );
    this.#dialQueues.set(peer, queue);
    return queue.add(owner, (dialled) => this.#takeOrDial(target, dialled), take);
  }

  /** When a dial last reached the peer, in monotonic ms. */
  reachedAt(peer: PeerId): number {
    return this.#reachedAt.get(peer) ?? -Infinity;
  }

  /** A link may have become idle while the request waited for its turn. */
  #takeOrDial(target: RouteTarget, done: (result: PeerLink | DialFailure) => void): () => void {
    const idle = this.#takeIdle(target.peer, null);
    if (idle === null) return this.#dial(target, this.#waysTo(target), done);
    done(idle);
    return () => {};
  }

  /** The extra time that an exchange of so many round trips may take. It is 0 unless the peer is distant. */
  travelMs(peer: PeerId, trips: number): number {
    return travelMs(this.#distancesMs?.[peer] ?? 0, trips);
  }

  /** Opens a link while a request waits for a dyno to boot. Ignores a failure, because the request dials again. */
  dialAhead(target: RouteTarget): void {
    const { peer } = target;
    if (this.#dialsAhead.has(peer) || this.isAvoided(target) || (this.#idle.get(peer)?.length ?? 0) > 0)
      return;
    this.#dialsAhead.add(peer);
    this.#dial(target, this.#waysTo(target), (result) => {
      if (typeof result !== 'string') this.giveBack(result);
      const pauseMs = this.#parts.settings.peerRetryMs * (1 + Math.random());
      setTimeout(() => this.#dialsAhead.delete(peer), pauseMs);
    });
  }

  /** Returns a link to the pool after a request that ended cleanly. */
  giveBack(link: PeerLink): void {
    const { settings, deadlines } = this.#parts;
    const { peer, socket } = link;
    let idle = this.#idle.get(peer);
    if (idle === undefined) this.#idle.set(peer, (idle = []));
    const isOutdated = link.way === 'relay' && this.#ways.get(peer) !== 'relay';
    if (idle.length >= settings.idleConnectionsPerPeerMax || socket.destroyed || isOutdated) {
      socket.destroy();
      return;
    }
    idle.push(link);
    link.dueAt = eventTime() + settings.peerIdleMs;
    deadlines.add(link);
    link.rest(this.#onSpent);
  }

  readonly #onSpent = (link: PeerLink): void => {
    this.#parts.deadlines.delete(link);
    const links = this.#idle.get(link.peer) ?? [];
    const at = links.indexOf(link);
    if (at !== -1) links.splice(at, 1);
  };

  /** Gets a second link to the same router, over the same path unless that path is cut. */
  beside(
    { peer, way, isCut }: PeerLink,
    mayBeIdle: boolean,
    done: (result: PeerLink | DialFailure) => void,
  ): () => void {
    const place = this.#places.get(peer);
    const idle = mayBeIdle ? this.#takeIdle(peer, isCut ? null : way) : null;
    if (idle !== null) {
      done(idle);
      return () => {};
    }
    if (isCut && place !== undefined) return this.#dial(place, this.#waysTo(place), done);
    return this.#dialOnly(peer, way, done);
  }

  /** Checks whether the far router is still reachable over this link's path. */
  check(link: PeerLink, done: (isThere: boolean) => void): void {
    this.#dialOnly(link.peer, link.way, (result) => {
      if (typeof result !== 'string') this.giveBack(result);
      done(typeof result !== 'string');
    });
  }

  /** Closes all idle links to a peer. When one link fails, the others are probably dead too. */
  dropIdle(peer: PeerId): void {
    const links = this.#idle.get(peer) ?? [];
    this.#idle.delete(peer);
    for (const link of links) link.onDue();
  }

  /** Stops preferring a path that no longer responds. */
  forgetWay({ peer, way }: PeerLink): void {
    const known = this.#ways.get(peer);
    if (known !== undefined && isSameWay(known, way)) this.#ways.delete(peer);
    this.dropIdle(peer);
  }

  /** Stops routing to the target's peer until a probe reaches it. */
  avoid(target: RouteTarget): void {
    const { peer } = target;
    const { peerProbeMs, connectMs } = this.#parts.settings;
    let looks = 0;
    this.#avoided.set(peer, target);
    const look = (done: (isWell: boolean) => void): (() => void) => {
      const place = this.#places.get(peer) ?? target;
      this.#avoided.set(peer, place);
      const found = (result: PeerLink | DialFailure): void => {
        if (typeof result !== 'string') this.giveBack(result);
        done(typeof result !== 'string');
      };
      // Allow more time for each probe, so that a slow path such as a distant relay can succeed.
      looks += 1;
      const withinMs = backOffMs({ firstMs: peerProbeMs, maxMs: connectMs }, looks, NO_JITTER);
      return this.#dial(place, this.#waysTo(place), found, withinMs);
    };
    this.#returns.start(peer, look, () => this.trust(peer));
  }

  /** Resumes routing to a peer that has responded. */
  trust(peer: PeerId): void {
    this.#returns.stop(peer);
    if (this.#avoided.delete(peer)) this.#parts.onBack();
  }

  /** A peer is not avoided if the target has an untried address, which may work. */
  isAvoided(target: RouteTarget): boolean {
    const tried = this.#avoided.get(target.peer);
    if (tried === undefined || tried === target) return tried !== undefined;
    const known = placesOf(tried);
    return placesOf(target).every((place) => known.some((each) => isSameWay(each, place)));
  }

  /** Applies a new table. Forgets removed peers and stops probing peers that have no dynos to reach. */
  follow(table: RouteTable): void {
    // A suspected peer keeps an app's last route. If it is dead, a POST on an old link would fail, but one that dials can wait.
    for (const peer of this.#idle.keys())
      if (table.lost?.[peer] !== undefined && !this.lost.has(peer)) this.dropIdle(peer);
    this.lost.follow(table);
    this.#distancesMs = table.distancesMs;
    const members = new Set(table.members);
    const served = [
      ...Object.values(table.apps),
      ...Object.values({ ...table.ports, ...table.services, ...table.published }),
    ];
    const places = new Map<PeerId, RouteTarget>();
    for (const { up } of served) for (const target of up) if (!target.local) places.set(target.peer, target);
    // A peer that lost its dynos and boots new ones has probably restarted, so stop avoiding it.
    for (const peer of this.#returns.keys())
      if (!members.has(peer) || !places.has(peer)) this.#returns.stop(peer);
    for (const { coming } of Object.values(table.apps))
      if (coming !== undefined && !places.has(coming.peer)) places.set(coming.peer, coming);
    this.#places = places;
    for (const peer of this.#idle.keys()) if (!members.has(peer)) this.dropIdle(peer);
    for (const peer of this.#ways.keys()) if (!members.has(peer)) this.#ways.delete(peer);
    for (const peer of this.#reachedAt.keys()) if (!members.has(peer)) this.#reachedAt.delete(peer);
    for (const peer of this.#dialQueues.keys()) if (!members.has(peer)) this.#dialQueues.delete(peer);
    for (const peer of this.#shortcuts.keys())
      if (!members.has(peer) || !places.has(peer)) this.#shortcuts.stop(peer);
    for (const peer of this.#avoided.keys()) if (!this.#returns.has(peer)) this.#avoided.delete(peer);
  }

  /** @param way null matches any path */
  #takeIdle(peer: PeerId, way: Way | null): PeerLink | null {
    const idle = this.#idle.get(peer);
    if (idle === undefined) return null;
    const at = way === null ? idle.length - 1 : idle.findLastIndex((link) => isSameWay(link.way, way));
    const link = idle[at];
    if (link === undefined) return null;
    if (at === idle.length - 1) idle.pop();
    else idle.splice(at, 1);
    this.#parts.deadlines.delete(link);
    link.wake();
    return link.socket.destroyed ? this.#takeIdle(peer, way) : link;
  }

  /** Orders the paths: the last one that worked, then direct addresses, then the relay. */
  #waysTo(target: RouteTarget): readonly Way[] {
    const direct: Way[] = [...placesOf(target)];
    const known = this.#ways.get(target.peer);
    if (known === 'relay') return [known, ...direct];
    const at = known === undefined ? -1 : direct.findIndex((way) => isSameWay(way, known));
    const [best] = at > 0 ? direct.splice(at, 1) : [];
    return best === undefined ? [...direct, 'relay'] : [best, ...direct, 'relay'];
  }

  #dial(
    target: RouteTarget,
    ways: readonly Way[],
    done: (result: PeerLink | DialFailure) => void,
    withinMs = this.#parts.settings.connectMs,
  ): () => void {
    const { settings } = this.#parts;
    const { peer } = target;
    return dialPeer(
      ways,
      (way, each) => dialWay(this.#parts, peer, way, each),
      {
        nextAddressMs: settings.nextAddressMs,
        relayMs: settings.relayMs,
        withinMs: withinMs + this.travelMs(peer, DIAL_TRIPS),
      },
      (result) => {
        if (typeof result === 'string') return done(result);
        this.#remember(target, result.way);
        done(this.#linkOf(peer, result));
      },
    );
  }

  #dialOnly(peer: PeerId, way: Way, done: (result: PeerLink | DialFailure) => void): () => void {
    const withinMs = this.#parts.settings.connectMs + this.travelMs(peer, DIAL_TRIPS);
    return dialPeer(
      [way],
      (only, each) => dialWay(this.#parts, peer, only, each),
      { nextAddressMs: withinMs, relayMs: withinMs, withinMs },
      (result) => done(typeof result === 'string' ? result : this.#linkOf(peer, result)),
    );
  }

  #linkOf(peer: PeerId, dialled: Dialled): PeerLink {
    this.lost.watch(peer, dialled.socket);
    return new PeerLink(peer, dialled);
  }

  #remember(target: RouteTarget, way: Way): void {
    const { peer } = target;
    this.#ways.set(peer, way);
    this.#reachedAt.set(peer, eventTime());
    if (way !== 'relay') return this.#shortcuts.stop(peer);
    const look = (done: (isWell: boolean) => void): (() => void) => {
      const place = this.#places.get(peer) ?? target;
      const direct = this.#waysTo(place).filter((each) => each !== 'relay');
      return this.#dial(place, direct, (result) => {
        if (typeof result === 'string') return done(false);
        this.dropIdle(peer);
        this.giveBack(result);
        done(true);
      });
    };
    this.#shortcuts.start(peer, look, () => {});
  }
}

function placesOf({ host, port, alsoAt = [] }: RouteTarget): readonly Place[] {
  return [{ host, port }, ...alsoAt];
}
