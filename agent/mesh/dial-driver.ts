import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import type { Logger } from 'pino';
import type { PeerId } from '../../src/ids.ts';
import { isOnline } from '../lib/outside/inside-networks.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { answering } from './answering.ts';
import {
  type DialerEffect,
  type DialerEvent,
  lostTargets,
  nextDialAt,
  startDialer,
  stepDialer,
} from './dialer.ts';
import type { DetoursEvent } from './detours.ts';
import type { Libp2pNode } from './libp2p-node.ts';
import { LostPeerWatch } from './lost-peer-watch.ts';
import { travelMs } from '../../src/membership/timing.ts';

/** Total timeout for dialling all addresses of a peer. */
const DIAL_MS = 20_000;
/** TCP, TLS, and the choice of protocols before and after TLS. */
const DIAL_TRIPS = 4;

/** Performs the effects of `stepDialer`. A connection is not yet a link, so only the `up` event counts as success. */
export class DialDriver {
  readonly #libp2p: Libp2pNode;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  readonly #distanceMs: (peer: PeerId) => number;
  readonly #tellDetours: (event: DetoursEvent) => void;
  #handshakes = 0;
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
    tellDetours: (event: DetoursEvent) => void = () => {},
  ) {
    this.#tellDetours = tellDetours;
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
      else this.#tasks.run('dial', () => this.#dial(effect));
    }
    this.#lostPeerWatch.watch();
    clearTimeout(this.#timer);
    const at = nextDialAt(state);
    if (at !== Infinity)
      this.#timer = setTimeout(() => this.step({ tag: 'tick' }), Math.max(0, at - now)).unref();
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
    try {
      const targets = addrs.flatMap((addr) => this.#parse(addr, peer));
      const signal = AbortSignal.any([controller.signal, AbortSignal.timeout(DIAL_MS)]);
      const withinMs = patienceMs + travelMs(this.#distanceMs(peer), DIAL_TRIPS);
      await this.#dialOneOf(targets, withinMs, signal);
    } catch (err) {
      this.#log.debug({ peer, addrs, err }, 'dial failed');
      const isLate = err instanceof Error && err.name === 'TimeoutError';
      // A newer dial replaced this one. Do not count the failure against it.
      if (this.#dials.get(peer) !== controller) return;
      this.step({ tag: 'failed', peer, isLate });
      if (!isLate && !controller.signal.aborted) this.#tellDetours({ tag: 'unreachable', peer });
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
  async #dialOneOf(targets: readonly Multiaddr[], patienceMs: number, signal: AbortSignal): Promise<void> {
    // Not a TimeoutError, which would suggest overload: even a busy host accepts TCP connections.
    let failure: unknown = new Error('No address is reachable');
    for await (const target of answering(targets, patienceMs, signal)) {
      const within = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)]);
      this.#countHandshakes(1);
      try {
        // Force a new connection. We only dial when no existing connection is a direct link.
        await this.#libp2p.dial(target, { signal: within, force: true });
        return;
      } catch (error) {
        failure = error;
        if (signal.aborted) break;
      } finally {
        this.#countHandshakes(-1);
      }
    }
    throw failure;
  }

  #countHandshakes(change: number): void {
    this.#handshakes += change;
    this.#tellDetours({ tag: 'handshakes', isBusy: this.#handshakes > 0 });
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

function isElsewhere(addr: string): boolean {
  return !/^\/ip4\/127\.|^\/ip6\/::1\//.test(addr);
}
