/*
 * Lets a script send its next command to any host. Ops and facts travel as always; this only waits for their arrival.
 *
 * A peer tells another its progress. The other replies once it has heard as much and its router follows, and names its
 * own progress. The API asks the near peers before it answers. A starting agent asks before it is ready, and then waits
 * until it has heard as much as they have.
 *
 * No wait ends in an error, and nothing is promised about disks.
 */

import { z } from 'zod';
import type { PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { STANDING_WAIT_MS } from '../../src/peer/boot-part.ts';
import { isBehind } from '../../src/peer/dynos/outdated-part.ts';
import { hasMetAll, hasReached, mayAnswer, progressOf, type Progress } from '../../src/peer/progress.ts';
import { isMadeFrom } from '../../src/peer/work.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import { Changes } from '../lib/waiting/changes.ts';
import type { PeerLoop } from './peer-loop.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';

/** About as long as it takes to find that a silent host is down. */
export const CONFIRM_MS = 3_000;
/** How long a question stays open, so that a late peer can show that it has recovered. */
export const ASK_MS = 15_000;
/** Keeps a write cheap in a large cluster. */
const PEERS_MAX = 15;

const progressShape = z.object({
  vector: z.record(z.string(), z.number()),
  facts: z.record(z.string(), z.tuple([z.number(), z.number()])),
});
/** The reply is null if the peer did not get that far in time. */
const progressService: PeerService<Progress, Progress | null> = {
  name: 'progress',
  request: progressShape,
  reply: progressShape.nullable(),
};

export type NeighboursParts = {
  readonly loop: Pick<PeerLoop, 'state' | 'changes'>;
  readonly mesh: Mesh;
  readonly keys: Pick<DataKeys, 'has'>;
  /** Resolves once this host's router follows the current state. */
  readonly routed: () => Promise<void>;
  readonly closing: AbortSignal;
};

export class Neighbours {
  readonly #parts: NeighboursParts;
  /** Announces the loop's changes, replies and failed dials. */
  readonly #changes = new Changes();
  readonly #missed = new Set<PeerId>();
  /** Peers that let a wait run out. Nothing waits for them again until their question has ended or they have reconnected. */
  readonly #late = new Set<PeerId>();
  /** The latest round of questions, and the ledger, facts and peers that it covers. */
  #round: Promise<unknown> = Promise.resolve();
  #covered: readonly unknown[] = [];
  #told: readonly PeerId[] = [];
  #isRoundQueued = false;
  /** The latest round that had new ops or peers. */
  #ledgerRound: Promise<unknown> = Promise.resolve();

  constructor(parts: NeighboursParts) {
    this.#parts = parts;
    parts.loop.changes.listen(() => this.#changes.announce());
    parts.mesh.onMissed((peer) => {
      this.#missed.add(peer);
      this.#changes.announce();
    });
    parts.mesh.onConnected((peer) => this.#late.delete(peer));
  }

  serve(): void {
    const { loop, mesh } = this.#parts;
    serve(mesh, progressService, async (goal, from) => {
      const isThere = (): boolean =>
        verdictOf(loop.state.membership, from) === 'alive' && this.#hasReached(goal);
      return (await this.#until(isThere, ASK_MS)) ? this.#routedProgress() : null;
    });
  }

  /** Waits after a start until this peer and the running members know each other, and have the same ledger. */
  async meet(): Promise<void> {
    const { loop } = this.#parts;
    await this.#until(() => hasMetAll(loop.state, this.#missed, []), STANDING_WAIT_MS);
    const heard = await this.#askAll(this.#linked());
    if (heard.length === 0) return;
    // A long backlog may take minutes, during which the API says so.
    const isLevel = (): boolean => isBehind(loop.state) || heard.every((each) => this.#hasReached(each));
    await this.#until(() => isLevel() && hasMetAll(loop.state, this.#missed, heard), STANDING_WAIT_MS);
  }

  /**
   * Waits until the near peers and the routers know what this peer knows. Concurrent callers share one round.
   * @param news with `ledger`, a change of facts alone starts no round, so most reads cost nothing
   */
  async share(news: 'ledger' | 'all'): Promise<void> {
    const isLedgerCovered = this.#isLedgerCovered();
    if (news === 'ledger' && isLedgerCovered) return void (await this.#ledgerRound);
    if (!(isLedgerCovered && isMadeFrom(this.#covered, this.#known())) && !this.#isRoundQueued) {
      this.#isRoundQueued = true;
      this.#round = this.#round.then(() => {
        this.#isRoundQueued = false;
        if (!this.#isLedgerCovered()) this.#ledgerRound = this.#round;
        this.#covered = this.#known();
        this.#told = this.#near();
        return this.#askAll([this.#parts.mesh.self, ...this.#told]);
      });
    }
    await this.#round;
  }

  #isLedgerCovered(): boolean {
    return this.#known()[0] === this.#covered[0] && this.#near().every((peer) => this.#told.includes(peer));
  }

  /** A new data key follows its op, and config vars need it. Its arrival is noticed at the loop's next step. */
  #hasReached(goal: Progress): boolean {
    const { loop, keys } = this.#parts;
    const { dataKey } = loop.state.fold.view;
    return hasReached(loop.state, goal) && (dataKey === null || keys.has(dataKey));
  }

  #known(): readonly unknown[] {
    const { logs, facts, own } = this.#parts.loop.state;
    return [logs, facts, own];
  }

  #near(): readonly PeerId[] {
    return this.#linked((peer) => this.#parts.mesh.distanceMs(peer) === 0);
  }

  #linked(accepts: (peer: PeerId) => boolean = () => true): readonly PeerId[] {
    const { state } = this.#parts.loop;
    return [...state.connected].filter((peer) => mayAnswer(state, peer) && accepts(peer)).slice(0, PEERS_MAX);
  }

  /** @returns the replies that came in time */
  async #askAll(peers: readonly PeerId[]): Promise<readonly Progress[]> {
    const { loop, mesh } = this.#parts;
    const goal = progressOf(loop.state);
    const awaited = new Set(peers.filter((peer) => !this.#late.has(peer)));
    const replies: Progress[] = [];
    const ask = async (peer: PeerId): Promise<void> => {
      const reply = await (peer === mesh.self
        ? this.#routedProgress()
        : askPeer(mesh, peer, progressService, goal, { withinMs: ASK_MS }).catch(() => null));
      awaited.delete(peer);
      this.#late.delete(peer);
      if (reply !== null) replies.push(reply);
      this.#changes.announce();
    };
    for (const peer of awaited) void ask(peer);
    const isDue = (peer: PeerId): boolean => peer === mesh.self || mayAnswer(loop.state, peer);
    await this.#until(() => !awaited.values().some(isDue), CONFIRM_MS);
    for (const peer of awaited) this.#late.add(peer);
    return [...replies];
  }

  #routedProgress(): Promise<Progress | null> {
    const { loop, routed } = this.#parts;
    return routed().then(
      () => progressOf(loop.state),
      () => null,
    );
  }

  /** Also ends when the agent closes. */
  #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    return this.#changes.when(condition, { withinMs, signal: this.#parts.closing }).catch(() => false);
  }
}

/** See `LocalPeer.catchUp`. Unlike the waits above, it skips no peer, and tells which ones stayed silent. */
export async function catchUp(
  { loop, mesh }: Pick<NeighboursParts, 'loop' | 'mesh'>,
  signal: AbortSignal,
): Promise<readonly PeerStatus[]> {
  const answers = async ({ peer, verdict }: PeerStatus): Promise<boolean> => {
    if (verdict !== 'alive') return false;
    if (peer === mesh.self) return true;
    const options = { withinMs: ASK_MS, signal: AbortSignal.any([signal]) };
    const goal = await askPeer(mesh, peer, progressService, { vector: {}, facts: {} }, options).catch(
      () => null,
    );
    return goal !== null && loop.changes.when(() => hasReached(loop.state, goal), options);
  };
  const heard = await Promise.all(
    peerStatusesIn(loop.state).map(async (each) => ((await answers(each)) ? each.peer : null)),
  );
  signal.throwIfAborted();
  return peerStatusesIn(loop.state).map((each) =>
    each.verdict === 'alive' && !heard.includes(each.peer) ? { ...each, verdict: 'unreachable' } : each,
  );
}
