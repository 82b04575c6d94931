import type { Logger } from 'pino';
import { z } from 'zod';
import type { AppId, PeerId } from '../../src/ids.ts';
import type { LogPosition } from '../../src/logs/position.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { pause } from '../lib/waiting/pause.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import type { PeerService } from '../lib/peer-service/service.ts';
import { Tasks } from '../lib/waiting/tasks.ts';
import { positionShape } from './exchange.ts';
import type { Known, NewsBoard } from './news-board.ts';

/** Duration of a long poll. An idle peer gets one request in this time. */
const REST_MS = 60_000;
/** Extra time allowed for the reply to travel. */
const ANSWER_MS = 5_000;

const appId = z.uuid().transform((id) => id as AppId);
const questionShape = z.object({
  known: z.array(z.tuple([appId, positionShape.nullable()])),
  withinMs: z.int().nonnegative().max(REST_MS),
});
const newsService: PeerService<z.infer<typeof questionShape>, readonly (readonly [AppId, LogPosition])[]> = {
  name: 'log-news',
  request: questionShape,
  reply: z.array(z.tuple([appId, positionShape])),
};

export type NewsAskerParts = {
  readonly mesh: Mesh;
  /** The other peers that are alive. */
  readonly members: () => readonly PeerId[];
  /** Whether any app is watched here. */
  readonly isWatching: () => boolean;
  /** Each locally watched app, with the position read so far in `peer`'s log. */
  readonly known: (peer: PeerId) => Known;
  /** Called when a peer reports that its log of an app has reached a new position. */
  readonly onNews: (peer: PeerId, app: AppId, reached: LogPosition) => Promise<void>;
  /** How long to wait for gossip before fetching missing lines. */
  readonly graceMs: number;
  readonly log: Logger;
};

/**
 * Long-polls every live peer for new log positions, to detect lines that gossip lost. One request per peer covers all
 * locally watched apps.
 */
export class NewsAsker {
  readonly #parts: NewsAskerParts;
  readonly #tasks: Tasks;
  readonly #asking = new Map<PeerId, AbortController>();
  #timer: NodeJS.Timeout | null = null;
  /** Whether the set of watched apps has changed since the pending requests were sent. */
  #isStale = false;

  constructor(parts: NewsAskerParts) {
    this.#parts = parts;
    this.#tasks = new Tasks(parts.log);
  }

  /** Call when the set of watched apps changes. */
  refresh(): void {
    this.#isStale = true;
    this.#timer ??= setInterval(() => this.#look(), this.#parts.graceMs).unref();
  }

  async close(): Promise<void> {
    this.#rest();
    for (const stop of this.#asking.values()) stop.abort();
    await this.#tasks.settled();
  }

  /** Stops the timer until the next `refresh`. */
  #rest(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  /** Keeps one poll running per live peer, and restarts the polls if the watched apps have changed. */
  #look(): void {
    const { members, isWatching } = this.#parts;
    const isAtRest = !isWatching();
    if (isAtRest) this.#rest();
    const wanted = new Set(isAtRest ? [] : members());
    for (const [peer, stop] of this.#asking) {
      if (wanted.has(peer) && !this.#isStale) continue;
      stop.abort();
      this.#asking.delete(peer);
    }
    this.#isStale = false;
    for (const peer of wanted) {
      if (this.#asking.has(peer)) continue;
      const stop = new AbortController();
      this.#asking.set(peer, stop);
      this.#tasks.run('poll log positions', () => this.#follow(peer, stop));
    }
  }

  async #follow(peer: PeerId, stop: AbortController): Promise<void> {
    try {
      await this.#askAgainAndAgain(peer, stop.signal);
    } catch (err) {
      if (!stop.signal.aborted) this.#parts.log.debug({ peer, err }, 'failed to poll peer for log positions');
    } finally {
      // The next `#look` restarts the poll.
      if (this.#asking.get(peer) === stop) this.#asking.delete(peer);
    }
  }

  async #askAgainAndAgain(peer: PeerId, signal: AbortSignal): Promise<void> {
    const { mesh, known, onNews, graceMs } = this.#parts;
    // The first request returns immediately. Later ones wait for new lines.
    for (let withinMs = 0; !signal.aborted; withinMs = REST_MS) {
      const question = { known: [...known(peer)], withinMs };
      const news = await askPeer(mesh, peer, newsService, question, {
        withinMs: withinMs + ANSWER_MS,
        signal,
      });
      if (withinMs > 0) await pause(graceMs, signal);
      await Promise.all(news.map(([app, reached]) => onNews(peer, app, reached)));
    }
  }
}

/** Serves other peers' long polls. */
export function serveNews(mesh: Mesh, board: Pick<NewsBoard, 'ask'>): void {
  serve(mesh, newsService, ({ known, withinMs }, from) => board.ask(from, new Map(known), withinMs));
}
