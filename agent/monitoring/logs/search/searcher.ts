/*
 * A search is a request of the `logs` service with the field `search`. The peer sends each hit, followed by its context
 * lines, and ends with `searched`.
 */
import type { Logger } from 'pino';
import { z } from 'zod';
import { travelMs } from '../../../../src/hosts/membership/timing.ts';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import {
  CONTEXT_MAX,
  formatCursor,
  mergeFindings,
  PAGE_MAX,
  parseCursor,
  type KeyedLine,
  type PeerFindings,
} from '../../../../src/monitoring/logs/findings.ts';
import type { LogFindings, LogQuery } from '../../../../src/monitoring/logs/query-types.ts';
import { LINE_BYTES_MAX } from '../../../../src/monitoring/logs/split.ts';
import { parseNumberedLine } from '../../../../src/monitoring/logs/wire.ts';
import { openStream } from '../../../lib/peer-service/ask.ts';
import { jsonLines, toJsonLine } from '../../../lib/processes/json-lines.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { unlessAborted } from '../../../lib/waiting/unless-aborted.ts';
import { logsService, REPLY_LINE_BYTES_MAX, REPLY_TRIPS, SEARCH_MS_MAX } from '../exchange.ts';
import type { RingStore } from '../ring-store.ts';
import { RING_LINES } from '../ring.ts';
import { ownShelf } from './own-shelf.ts';
import { ShelfSearch } from './shelf-search.ts';

/** After this time, a peer answers with what it has found and a cursor. */
const PAGE_MS = 2_000;
/** A silent host delays a search by this much. */
const OPEN_MS = 3_000;
/** Node has four threads for files and zstd, and the ledger needs them too. */
const RUNNING_MAX = 2;
const WAITING_MAX = 64;
const SEND_CHARS = 64 * 1024;

const queryShape: z.ZodType<LogQuery> = z.object({
  source: z.enum(['app', 'heroku']).optional(),
  process: z.string().optional(),
  sinceUs: z.number().optional(),
  untilUs: z.number().optional(),
  grep: z.string().max(LINE_BYTES_MAX).optional(),
  context: z.int().min(0).optional(),
  limit: z.int().min(0),
  from: z.enum(['oldest', 'newest']),
  cursor: z.string().optional(),
});

const reachShape = z.object({
  sinceUs: z.number().nullable(),
  cutBy: z.enum(['age', 'space']).exactOptional(),
  cutTypes: z.array(z.string()).exactOptional(),
  leftOut: z.number().exactOptional(),
});

const endShape = z.object({ searched: reachShape, stop: z.string().nullable() });

export type SearcherOptions = { readonly mesh: Mesh; readonly log: Logger; readonly pageMs?: number };

export class LogSearcher {
  readonly #options: SearcherOptions;
  readonly #rings: RingStore;
  readonly #turns = new Semaphore(RUNNING_MAX);
  #searches = 0;

  constructor(options: SearcherOptions, rings: RingStore) {
    this.#options = options;
    this.#rings = rings;
  }

  async search(
    peers: readonly PeerId[],
    app: AppId,
    query: LogQuery,
    signal: AbortSignal,
  ): Promise<LogFindings> {
    const { mesh, log } = this.#options;
    // A bad cursor is the caller's error, and must not look like missing hosts.
    if (query.cursor !== undefined) parseCursor(query.cursor);
    const answers = peers.map(async (peer): Promise<[PeerId, PeerFindings | null]> => {
      const late = new AbortController();
      using _ = setTimeout(() => late.abort(), SEARCH_MS_MAX + travelMs(mesh.distanceMs(peer), REPLY_TRIPS));
      const within = AbortSignal.any([signal, late.signal]);
      try {
        const answer =
          peer === mesh.self ? this.#searchHere(app, query, within) : this.#ask(peer, app, query, within);
        return [peer, await unlessAborted(answer, within)];
      } catch (err) {
        signal.throwIfAborted();
        log.debug({ peer, app, err }, 'failed to search the log of a peer');
        return [peer, null];
      }
    });
    return mergeFindings(app, query, new Map(await Promise.all(answers)));
  }

  /** The reply to another peer. */
  async *answer(app: AppId, query: unknown, signal: AbortSignal): AsyncGenerator<string> {
    const { hits, stop, reach } = await this.#searchHere(app, queryShape.parse(query), signal);
    let rows = '';
    for (const { line, context } of hits) {
      for (const each of [line, ...context])
        rows += toJsonLine([each.seq, each.timeUs, each.source, each.process, each.text, each !== line]);
      if (rows.length < SEND_CHARS) continue;
      yield rows;
      rows = '';
    }
    yield rows + toJsonLine({ searched: reach, stop: stop && formatCursor(stop) });
  }

  async #searchHere(app: AppId, query: LogQuery, signal: AbortSignal): Promise<PeerFindings> {
    const { mesh, pageMs = PAGE_MS } = this.#options;
    if (this.#searches >= RUNNING_MAX + WAITING_MAX) throw new Error('Too many searches are waiting');
    // Waiting counts, so that a crowd gets shorter pages instead of timeouts.
    const deadline = performance.now() + pageMs;
    this.#searches += 1;
    try {
      return await this.#turns.run(signal, async () => {
        const shelf = await ownShelf(this.#rings, mesh.self, app, query);
        return new ShelfSearch(shelf, query, signal).run(Math.max(pageMs / 20, deadline - performance.now()));
      });
    } finally {
      this.#searches -= 1;
    }
  }

  async #ask(peer: PeerId, app: AppId, query: LogQuery, signal: AbortSignal): Promise<PeerFindings> {
    const request = { app, lines: RING_LINES, filter: {}, after: null, search: query };
    const { channel } = await openStream(this.#options.mesh, peer, logsService, request, {
      withinMs: OPEN_MS,
      signal,
    });
    const hits: { line: KeyedLine; context: KeyedLine[] }[] = [];
    let room = PAGE_MAX.lines + 2 * CONTEXT_MAX;
    for await (const row of jsonLines(REPLY_LINE_BYTES_MAX)(channel)) {
      const line = parseNumberedLine(row, app, peer);
      if (line === null) {
        const end = endShape.parse(row);
        return { hits, stop: end.stop === null ? null : parseCursor(end.stop), reach: end.searched };
      }
      if (room-- === 0) break;
      if (Array.isArray(row) && row[5] === true) hits.at(-1)?.context.push(line);
      else hits.push({ line, context: [] });
    }
    throw new Error('The reply ended early, or has too many lines');
  }
}
