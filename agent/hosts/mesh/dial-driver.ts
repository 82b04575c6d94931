import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import type { PeerId } from '../../../src/ids.ts';
import { isOnline } from '../../lib/inside-networks.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { answering } from './answering.ts';
import {
  addrsOf,
  type DialerEffect,
  type DialerEvent,
  lostTargets,
  nextDialAt,
  PATIENCE,
  startDialer,
  stepDialer,
} from './dialer.ts';
import type { Libp2pNode } from './libp2p-node.ts';
import { LostPeerWatch } from './lost-peer-watch.ts';
import { afterSilence, watchLoad } from './overload.ts';
import { probePort } from './probe-port.ts';
import { TLS_AGREED } from './tls.ts';
import { placeOfMultiaddr } from '../../../src/place.ts';
import { travelMs } from '../../../src/hosts/membership/timing.ts';

/** Total timeout for dialling all addresses of a peer. */
const DIAL_MS = 20_000;
/** TCP, TLS, and the choice of protocols before and after TLS. */
const DIAL_TRIPS = 4;
/** Ends before libp2p's own limits, which report a timeout as a failed encryption. */
const HANDSHAKE_MS = PATIENCE.maxMs - 500;
const SLOW_DIAL_MS = 1_000;
/** How long relays wait for a look at a peer's ports. */
const KNOCK_MS = 300;
/** Not a TimeoutError, which would suggest overload: even a busy host accepts TCP connections. */
const ABSENT = new Error('No address is reachable');

/** Performs the effects of `stepDialer`. A connection is not yet a link, so only the `up` event counts as success. */
export class DialDriver {
  readonly #libp2p: Libp2pNode;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #distanceMs: (peer: PeerId) => number;
  readonly #onDetour: (peer: PeerId) => void;
  #state: ReturnType<typeof startDialer>;
  readonly #dials = new Map<PeerId, AbortController>();
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  readonly #missedHandlers: ((peer: PeerId) => void)[] = [];
  readonly #lostPeerWatch = new LostPeerWatch(
    () => lostTargets(this.#state),
    (peer) => this.step({ tag: 'answers', peer }),
  );

  constructor(
    self: PeerId,
    libp2p: Libp2pNode,
    tasks: Tasks,
    log: Logger,
    distanceMs: (peer: PeerId) => number = () => 0,
    onDetour: (peer: PeerId) => void = () => {},
  ) {
    this.#onDetour = onDetour;
    this.#distanceMs = distanceMs;
    this.#libp2p = libp2p;
    this.#tasks = tasks;
    this.#log = log;
    this.#state = startDialer(self);
  }

  onMissed(handler: (peer: PeerId) => void): void {
    this.#missedHandlers.push(handler);
  }

  step(event: DialerEvent): void {
    if (this.#isStopped) return;
    const now = performance.now();
    const { state, effects } = stepDialer(this.#state, event, now, Math.random);
    this.#state = state;
    for (const effect of effects) {
      if (effect.tag === 'cancel') this.#dials.get(effect.peer)?.abort();
      else if (effect.tag === 'detour') this.#onDetour(effect.peer);
      else this.#tasks.run('dial', () => this.#dial(effect));
    }
    this.#lostPeerWatch.watch();
    clearTimeout(this.#timer);
    const at = nextDialAt(state);
    if (at !== Infinity)
      this.#timer = setTimeout(() => this.step({ tag: 'tick' }), Math.max(0, at - now)).unref();
  }

  /** Whether a direct link is on its way. Looks at the peer's ports, since it may have started after the last dial. */
  async expectsLink(peer: PeerId): Promise<boolean> {
    const target = this.#state.targets.get(peer);
    if (target?.path === 'unknown') {
      const places = addrsOf(target).flatMap((addr) => placeOfMultiaddr(addr) ?? []);
      const ports = await Promise.all(places.map(({ host, port }) => probePort(host, port, KNOCK_MS)));
      if (ports.includes('open')) this.step({ tag: 'open', peer });
    }
    return this.#state.targets.get(peer)?.path === 'open';
  }

  stop(): void {
    this.#isStopped = true;
    this.#lostPeerWatch.stop();
    clearTimeout(this.#timer);
    for (const dial of this.#dials.values()) dial.abort();
  }

  async #dial({ peer, addrs, patienceMs }: DialerEffect & { tag: 'dial' }): Promise<void> {
    const controller = new AbortController();
    this.#dials.set(peer, controller);
    const wasOverloaded = watchLoad();
    using _ = setTimeout(() => wasOverloaded() && this.step({ tag: 'overloaded' }), SLOW_DIAL_MS).unref();
    try {
      const targets = addrs.flatMap((addr) => this.#parse(addr, peer));
      const signal = AbortSignal.any([controller.signal, AbortSignal.timeout(DIAL_MS)]);
      await this.#dialOneOf(peer, targets, patienceMs + travelMs(this.#distanceMs(peer), DIAL_TRIPS), signal);
    } catch (err) {
      this.#log.debug({ peer, addrs, err }, 'dial failed');
      const isLate = isTimeout(err);
      // A newer dial replaced this one. Do not count the failure against it.
      if (this.#dials.get(peer) !== controller) return;
      this.step({
        tag: 'failed',
        peer,
        isLate,
        isInconclusive: err === ABSENT || (isLate && wasOverloaded()),
      });
      // While this host has no network, a failed dial to another host says nothing about the peer.
      if (!controller.signal.aborted && (isOnline() || !addrs.some(isElsewhere)))
        for (const handler of this.#missedHandlers) handler(peer);
    } finally {
      if (this.#dials.get(peer) === controller) this.#dials.delete(peer);
    }
  }

  /**
   * Dials the addresses in the order they respond, each with its own timeout. An old address may now belong to another
   * peer.
   */
  async #dialOneOf(
    peer: PeerId,
    targets: readonly Multiaddr[],
    patienceMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    let failure: unknown = ABSENT;
    for await (const target of answering(targets, patienceMs, signal)) {
      this.step({ tag: 'open', peer });
      try {
        return await this.#shakeHands(target, targets.length === 1, patienceMs, signal);
      } catch (error) {
        failure = error;
        if (signal.aborted) break;
        if (!isTimeout(error)) this.step({ tag: 'broken', peer });
      }
    }
    throw failure;
  }

  /**
   * Gives up early only on silence. An agent that has answered slowly is merely busy, and a new handshake would add to
   * that. Silence after a prompt answer suggests a path that loses large packets, so another address gets its turn.
   */
  async #shakeHands(
    target: Multiaddr,
    isOnly: boolean,
    patienceMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const slowAt = performance.now() + SLOW_DIAL_MS;
    const silence = new AbortController();
    const giveUp = (): void => silence.abort(new DOMException('The handshake timed out', 'TimeoutError'));
    using timer = afterSilence(patienceMs, giveUp);
    using _ = setTimeout(giveUp, HANDSHAKE_MS).unref();
    await this.#libp2p.dial(target, {
      signal: AbortSignal.any([signal, silence.signal]),
      // We only dial when no existing connection is a direct link.
      force: true,
      onProgress: ({ type }: { readonly type: string }) => {
        if (type === TLS_AGREED && (isOnly || performance.now() >= slowAt)) timer[Symbol.dispose]();
      },
    });
  }

  #parse(addr: string, peer: PeerId): Multiaddr[] {
    try {
      return [multiaddr(addr).encapsulate(`/p2p/${peer}`)];
    } catch {
      this.#log.warn({ peer, addr }, 'not a multiaddr');
      return [];
    }
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.name === 'TimeoutError';
}

function isElsewhere(addr: string): boolean {
  return !/^\/ip4\/127\.|^\/ip6\/::1\//.test(addr);
}
