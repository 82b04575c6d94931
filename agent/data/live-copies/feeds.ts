import { dequal } from 'dequal';
import type { Logger } from 'pino';
import type { VolumeId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { MirrorEngine, MoveFeed } from '../../../src/interfaces/mirrors.ts';
import {
  mayFeedUseReserve,
  overlap,
  planFeeds,
  type FeedPlan,
} from '../../../src/data/live-copies/plan-feeds.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { FeedLoop } from './feed-loop.ts';

export type FeedsParts = {
  readonly localPeer: LocalPeer;
  readonly engine: Pick<MirrorEngine, 'feed'>;
  readonly folderOf: (volume: VolumeId, copy: string) => string;
  readonly measure: (volume: VolumeId, copy: string) => Promise<number>;
  readonly closing: AbortSignal;
  readonly tasks: Tasks;
  readonly log: Logger;
};

/** Runs the feeds that the ledger asks of this peer, and those of moves. */
export class Feeds {
  readonly #parts: FeedsParts;
  readonly #wanted = new Set<FeedLoop>();
  /** Includes feeds that are still closing. */
  readonly #running = new Map<FeedLoop, Promise<void>>();
  readonly #moves = new Set<FeedPlan>();

  constructor(parts: FeedsParts) {
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => this.follow(), { once: true });
  }

  /** Called after each change of the view. */
  follow(): void {
    const { localPeer, closing } = this.#parts;
    const moves = [...this.#moves];
    const standing = planFeeds(localPeer.view(), localPeer.self).filter(
      (plan) => !moves.some((move) => overlap(move, plan)),
    );
    const plans = closing.aborted ? [] : [...moves, ...standing];
    for (const loop of this.#wanted) {
      if (plans.some((plan) => dequal(plan, loop.plan))) continue;
      this.#wanted.delete(loop);
      loop.end();
    }
    for (const plan of plans)
      this.#loopOf(plan).mayUseReserve = this.#moves.has(plan) || mayFeedUseReserve(localPeer.view(), plan);
  }

  /** The feed to the mirror with this name. */
  find(copy: string | undefined): FeedLoop | undefined {
    return this.#wanted.values().find(({ plan }) => plan.parts.some((part) => part.copy === copy));
  }

  /** Shares a running feed that has the same plan. */
  forMove(plan: FeedPlan): MoveFeed {
    this.#parts.closing.throwIfAborted();
    this.#moves.add(plan);
    this.follow();
    const loop = this.#loopOf(plan);
    return {
      round: (isStopped) => loop.round(isStopped),
      sentBytes: () => loop.sentBytes,
      progress: () => loop.progress,
      [Symbol.asyncDispose]: async () => {
        this.#moves.delete(plan);
        this.follow();
        // The volume's folder may be renamed next.
        await Promise.allSettled(this.#closing());
      },
    };
  }

  #loopOf(plan: FeedPlan): FeedLoop {
    const { engine, folderOf, measure, tasks, log } = this.#parts;
    const known = this.#wanted.values().find((each) => dequal(each.plan, plan));
    if (known !== undefined) return known;
    const parts = plan.parts.map((part) => ({ ...part, folder: folderOf(part.volume, part.source) }));
    const loop = new FeedLoop(plan, log, async () => {
      const sizes = await Promise.all(parts.map(({ volume, source }) => measure(volume, source)));
      return sizes.reduce((sum, bytes) => sum + bytes, 0);
    });
    const done = Promise.allSettled(this.#closing())
      .then(() => loop.run(() => engine.feed(plan.to, parts)))
      .finally(() => {
        loop.end();
        this.#wanted.delete(loop);
        this.#running.delete(loop);
      });
    this.#wanted.add(loop);
    this.#running.set(loop, done);
    tasks.run('feed a mirror', () => done);
    return loop;
  }

  #closing(): readonly Promise<void>[] {
    return [...this.#running].flatMap(([loop, done]) => (this.#wanted.has(loop) ? [] : done));
  }
}
