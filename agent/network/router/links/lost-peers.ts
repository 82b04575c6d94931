/*
 * A host that loses power closes nothing. TCP takes a quarter of an hour to give up on unacknowledged bytes, and a
 * database holds that client's locks for as long. The agent notices much sooner, but only that the other agent is silent.
 * Router and dynos may still run, so links end only if that router also sends nothing and accepts no connection.
 */
import type { Socket } from 'node:net';
import type { PeerId } from '../../../../src/ids.ts';
import type { Place } from '../../../../src/place.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';

/** Counting rounds instead of time means that a stall of this process costs the peer only one. */
const ROUNDS = 3;

/** Calls `onAnswer` if the peer's router accepts a connection. Returns a cancel function. */
type Knock = (peer: PeerId, places: readonly Place[], withinMs: number, onAnswer: () => void) => () => void;

/** Ends the links to and from hosts that have died. */
export class LostPeers {
  readonly #roundMs: number;
  readonly #knock: Knock;
  readonly #links = new Map<PeerId, Set<Socket>>();
  /** Cancels the current round of each peer. */
  readonly #rounds = new Map<PeerId, () => void>();
  #lost: RouteTable['lost'];

  constructor(silentMs: number, knock: Knock) {
    this.#roundMs = silentMs / ROUNDS;
    this.#knock = knock;
  }

  watch(peer: PeerId, link: Socket): void {
    const links = this.#links.get(peer) ?? new Set();
    this.#links.set(peer, links.add(link));
    link.once('close', () => {
      links.delete(link);
      if (links.size === 0) this.#links.delete(peer);
    });
    this.#startRound(peer, ROUNDS);
  }

  has(peer: PeerId): boolean {
    return this.#lost?.[peer] !== undefined;
  }

  follow({ lost }: RouteTable): void {
    this.#lost = lost;
    for (const peer of this.#rounds.keys()) if (lost?.[peer] === undefined) this.#stopRound(peer);
    for (const peer of this.#links.keys()) this.#startRound(peer, ROUNDS);
  }

  #startRound(peer: PeerId, left: number): void {
    const places = this.#lost?.[peer];
    const links = this.#links.get(peer);
    if (places === undefined || links === undefined || this.#rounds.has(peer)) return;
    const read = new Map(links.values().map((link) => [link, link.bytesRead]));
    let hasAnswered = false;
    const stopKnocking = this.#knock(peer, places, this.#roundMs, () => (hasAnswered = true));
    const timer = setTimeout(() => {
      this.#stopRound(peer);
      const open = [...(this.#links.get(peer) ?? [])];
      if (hasAnswered || open.some((link) => link.bytesRead !== read.get(link)))
        this.#startRound(peer, ROUNDS);
      else if (left > 1) this.#startRound(peer, left - 1);
      else for (const link of open) link.destroy();
    }, this.#roundMs);
    this.#rounds.set(peer, () => {
      clearTimeout(timer);
      stopKnocking();
    });
  }

  #stopRound(peer: PeerId): void {
    this.#rounds.get(peer)?.();
    this.#rounds.delete(peer);
  }
}
