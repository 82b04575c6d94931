import type { Logger } from 'pino';
import { z } from 'zod';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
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
  readonly chores: Chores;
  readonly log: Logger;
};

/**
 * Long-polls every live peer for new log positions, to detect lines that gossip lost. One request per peer covers all
 * locally watched apps.
 */
export class NewsAsker {
  readonly #parts: NewsAskerParts;
  readonly #chore: KeptChore;
  /** Ends the pending requests, which name the apps that were watched when they were sent. */
  #outdated = new AbortController();

  constructor(parts: NewsAskerParts) {
    this.#parts = parts;
    const peers = (): readonly PeerId[] => (parts.isWatching() ? parts.members() : []);
    this.#chore = parts.chores.keepEach({
      name: 'poll log positions',
      watch: peers,
      due: peers,
      workOf: (peer) => `poll the log positions of ${peer}`,
      run: (peer, signal) =>
        this.#askAgainAndAgain(peer, AbortSignal.any([signal, this.#outdated.signal])).catch((err: unknown) =>
          parts.log.debug({ peer, err }, 'poll for log positions ended'),
        ),
      firstMs: parts.graceMs,
      everyMs: parts.graceMs,
      cancels: true,
      withinMs: UNTIL_STUCK,
    });
  }

  /** Call after the set of watched apps has changed. */
  refresh(): void {
    this.#outdated.abort();
    this.#outdated = new AbortController();
    this.#chore.wake();
  }

  close(): Promise<void> {
    return this.#chore.stop();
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
