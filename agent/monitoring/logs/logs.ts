/*
 * App logs. Each peer stores the lines logged on its host, and readers merge the lines of all peers.
 *
 * 1. The runtime turns a dyno's output into `output` events. With the process runtime, the keeper splits and
 *    buffers the lines until the agent reads them (agent/dynos/runtimes/keeper/log-ring.ts).
 * 2. agent/peer/dyno-manager.ts adds the app and dyno name. agent/peer/output-positions.ts saves the read position
 *    for the agent's next start.
 * 3. `append` numbers the line and stores it in the app's ring buffer (ring.ts). While the app's
 *    topic has subscribers, publisher.ts gossips the lines in batches, and spool.ts keeps those that leave the ring.
 *    Lines lost before this step use up numbers too (`lose`).
 * 4. `kith logs` opens a session on any peer (agent/api/log-sessions.ts). `recent` fetches the latest lines from
 *    every live peer (exchange.ts) and merges them by time (src/monitoring/logs/merge.ts).
 * 5. A tail also subscribes to the topic. tail-session.ts orders the batches, fetches lines that gossip lost, and
 *    reports unrecoverable ones as gaps.
 * 6. To detect a loss that no later line reveals, news-asker.ts long-polls every live peer (news-board.ts).
 * 7. ring-store.ts copies the lines to compressed files (files/), which `search` reads on every live peer (search/).
 */
import { addAbortListener } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { redisAdvice } from '../../../src/lib/databases/redis/advice.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogFilter, LogLine } from '../../../src/monitoring/logs/line.ts';
import { mergeByTime } from '../../../src/monitoring/logs/merge.ts';
import { PackedLine } from '../../../src/monitoring/logs/packed-lines.ts';
import type { LogPage } from '../../../src/monitoring/logs/page.ts';
import { isLater, type LogPosition } from '../../../src/monitoring/logs/position.ts';
import { splitText } from '../../../src/monitoring/logs/split.ts';
import type { LogMarks } from '../../../src/monitoring/logs/tail-progress.ts';
import { parseBatch, type LogBatch } from '../../../src/monitoring/logs/wire.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import type { LogItem, Logs } from '../../../src/interfaces/logs.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { Tasks } from '../../lib/waiting/tasks.ts';
import { answerLogRequest } from './answer.ts';
import { backlogOf, gapsSince } from './backlog.ts';
import { askForLogs, serveLogs, type LogReply, type LogRequest } from './exchange.ts';
import { NewsAsker, serveNews } from './news-asker.ts';
import { NewsBoard, type Known } from './news-board.ts';
import { LogPublisher, logTopic } from './publisher.ts';
import { RemoteReaders } from './remote-readers.ts';
import { RingStore, type RetentionOptions } from './ring-store.ts';
import { RING_LINES } from './ring.ts';
import { LogSpool, type SpoolLimits } from './spool.ts';
import { TailSession } from './tail-session.ts';
import type { LogSearcher } from './search/searcher.ts';
import type { LogFindings, LogQuery } from '../../../src/monitoring/logs/query-types.ts';

/** How long a tail may stay unaware of lines that gossip lost. */
const CHECK_MS = 3_000;
const CATCH_UP_MS_MAX = 1_500;

export type LogsOptions = SpoolLimits &
  RetentionOptions & {
    /** Holds this peer's lines, with one subfolder per app. */
    readonly dir: string;
    readonly mesh: Mesh;
    /** The other peers that are alive. */
    readonly members: () => readonly PeerId[];
    readonly chores: Chores;
    readonly setbacks?: Setbacks;
    readonly log: Logger;
    /** Wall-clock ms. */
    readonly now: () => number;
    /** How long a tail waits for gossip before it fetches missing lines. Tests shorten it. */
    readonly checkMs?: number;
    /** How long a peer searches for one page. Tests shorten it. */
    readonly pageMs?: number;
  };

/** Loads the stored logs and serves them to other peers. Dispose of the result before the mesh. */
export async function openLogs(options: LogsOptions): Promise<Logs> {
  const { dir, mesh } = options;
  let logs: PeerLogs | null = null;
  const readSeqOf = (app: AppId): number => logs?.readSeqOf(app) ?? 0;
  const spool = new LogSpool({ ...options, dir: join(dir, '.spool'), readSeqOf });
  await spool.clear();
  const watched = new Map<AppId, Watched>();
  const onEvicted = (app: AppId, page: LogPage): void => {
    if (watched.has(app) || mesh.hasSubscribers(logTopic(app))) spool.add(app, page);
  };
  const rings = await RingStore.open({ ...options, self: mesh.self, onEvicted });
  logs = new PeerLogs(options, rings, spool, watched);
  logs.serve();
  return logs;
}

type Watched = { readonly sessions: Set<TailSession>; readonly unsubscribe: () => void };

class PeerLogs implements Logs {
  /** Notifies other peers of this peer's new lines. */
  readonly board: NewsBoard;
  readonly #options: LogsOptions;
  readonly #rings: RingStore;
  readonly #tasks: Tasks;
  readonly #asker: NewsAsker;
  readonly #publishers = new Map<AppId, LogPublisher>();
  readonly #spool: LogSpool;
  readonly #readers = new RemoteReaders();
  readonly #watched: Map<AppId, Watched>;
  /** Apps whose new lines have yet to be announced. */
  readonly #changed = new Set<AppId>();
  #searcher: LogSearcher | null = null;

  constructor(options: LogsOptions, rings: RingStore, spool: LogSpool, watched: Map<AppId, Watched>) {
    this.#options = options;
    this.#rings = rings;
    this.#spool = spool;
    this.#watched = watched;
    this.#tasks = new Tasks(options.log, options.setbacks);
    this.board = new NewsBoard((app) => rings.ring(app)?.position ?? null);
    this.#asker = new NewsAsker({
      ...options,
      graceMs: options.checkMs ?? CHECK_MS,
      isWatching: () => this.#watched.size > 0,
      known: (peer) => this.#known(peer),
      onNews: (peer, app, reached) => this.#catchUp(peer, app, reached),
    });
  }

  /** Answers other peers, and notes how far they have read. */
  serve(): void {
    const { mesh } = this.#options;
    serveLogs(
      mesh,
      (request, from) => {
        this.#readers.oneReached(from, request.app, this.#seqOf(request.app, request.after));
        return answerLogRequest(this.#rings, this.#spool, request);
      },
      async ({ app, search }, signal) => (await this.#loadSearcher()).answer(app, search, signal),
    );
    serveNews(mesh, {
      ask: (from, known, withinMs) => {
        for (const [app, position] of known) this.#readers.allReached(from, app, this.#seqOf(app, position));
        return this.board.ask(from, known, withinMs);
      },
    });
  }

  /** The last of this peer's lines that all of the app's readers are known to have. */
  readSeqOf(app: AppId): number {
    const sessions = [...(this.#watched.get(app)?.sessions ?? [])];
    const remote = this.#options.mesh.hasSubscribers(logTopic(app)) ? this.#readers.slowest(app) : Infinity;
    return Math.min(remote, ...sessions.map((session) => this.#seqOf(app, session.position(this.#self))));
  }

  #seqOf(app: AppId, position: LogPosition | null): number {
    return position === null ? 0 : (this.#rings.ring(app)?.seqOf(position) ?? 0);
  }

  append(line: Parameters<Logs['append']>[0]): void {
    if (line instanceof PackedLine) this.#rings.append(line);
    else this.#appendText(line);
    this.#announceSoon(line.app);
  }

  #appendText({ app, source, process, text, timeUs }: Parameters<Logs['append']>[0]): void {
    const time = timeUs ?? Math.floor(this.#options.now() * 1_000);
    // Platform lines may quote user input. Escape it, so that it cannot forge another platform line.
    const isOurs = source === 'heroku' || process === 'api';
    for (const piece of splitText(isOurs ? visibleText(text) : text)) {
      this.#rings.append({ app, timeUs: time, source, process, text: piece });
    }
    const advice = isOurs ? null : redisAdvice(text);
    if (advice !== null) this.#rings.append({ app, timeUs: time, source: 'heroku', process, text: advice });
  }

  lose(app: AppId, count: number): void {
    if (count <= 0) return;
    this.#rings.skip(app, count);
    this.#announceSoon(app);
  }

  async recent(
    app: AppId,
    lines: number,
    filter: LogFilter,
  ): Promise<{ lines: readonly LogLine[]; missing: readonly PeerId[] }> {
    const replies = await this.#collect({ app, lines, filter, after: null });
    const merged = mergeByTime([...replies.values()].map((reply) => reply?.lines ?? []));
    const missing = [...replies].filter(([, reply]) => reply === null).map(([peer]) => peer);
    return { lines: lines === 0 ? [] : merged.slice(-lines), missing };
  }

  async search(app: AppId, query: LogQuery, signal: AbortSignal): Promise<LogFindings> {
    return (await this.#loadSearcher()).search(this.#everybody(), app, query, signal);
  }

  async #loadSearcher(): Promise<LogSearcher> {
    const loaded = await import('./search/searcher.ts');
    return (this.#searcher ??= new loaded.LogSearcher(this.#options, this.#rings));
  }

  async *tail(
    app: AppId,
    lines: number,
    filter: LogFilter,
    signal: AbortSignal,
    marks?: LogMarks,
  ): AsyncGenerator<readonly LogItem[]> {
    if (signal.aborted) return;
    const session = this.#session(app, filter, this.#options.now() * 1_000);
    // Subscribe before requesting the backlog. The session buffers lines that arrive in between.
    using _ = this.#watch(app, session, signal);
    const replies = await this.#collect({
      app,
      lines,
      filter: marks === undefined ? filter : {},
      after: null,
    });
    for (const [peer, reply] of replies) if (reply !== null) session.startAt(peer, reply.position);
    if (signal.aborted) return;
    if (marks !== undefined) yield [...gapsSince(marks, replies), ...backlogOf(replies, filter)];
    else if (lines > 0) yield backlogOf(replies, filter).slice(-lines);
    yield* this.#live(session);
  }

  async *follow(
    app: AppId,
    from: ReadonlyMap<PeerId, LogPosition>,
    sinceUs: number,
    signal: AbortSignal,
  ): AsyncGenerator<readonly LogItem[]> {
    if (signal.aborted) return;
    const session = this.#session(app, {}, sinceUs);
    for (const [peer, position] of from) session.startAt(peer, position);
    // Queue these checks before subscribing, so that each peer's stored lines precede its new ones.
    for (const peer of this.#everybody()) this.#tasks.run('fetch log lines', () => session.check(peer));
    using _ = this.#watch(app, session, signal);
    yield* this.#live(session);
  }

  async *#live(session: TailSession): AsyncGenerator<readonly LogItem[]> {
    this.#tasks.run('show log lines', () => session.goLive());
    for (let items = await session.next(); items !== null; items = await session.next()) yield items;
  }

  async collect(): Promise<void> {
    await this.#rings.flush();
    await this.#rings.collect();
  }

  async remove(app: AppId): Promise<void> {
    this.#publishers.get(app)?.stop();
    this.#publishers.delete(app);
    this.#spool.remove(app);
    this.#readers.remove(app);
    await this.#rings.remove(app);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#changed.clear();
    for (const publisher of this.#publishers.values()) publisher.stop();
    for (const { sessions } of this.#watched.values()) for (const session of sessions) session.close();
    this.board.close();
    await this.#asker.close();
    await this.#rings[Symbol.asyncDispose]();
    await this.#tasks.settled();
    await this.#spool.clear();
  }

  get #self(): PeerId {
    return this.#options.mesh.self;
  }

  /** Lines arrive in batches, and readers are told once per batch. */
  #announceSoon(app: AppId): void {
    if (this.#changed.has(app)) return;
    this.#changed.add(app);
    queueMicrotask(() => this.#announce(app));
  }

  #announce(app: AppId): void {
    const ring = this.#rings.ring(app);
    if (!this.#changed.delete(app) || ring === null) return;
    const publisher = this.#publishers.get(app) ?? new LogPublisher(this.#options.mesh, app, ring);
    this.#publishers.set(app, publisher);
    publisher.wake();
    this.board.said(app);
    for (const session of this.#watched.get(app)?.sessions ?? []) {
      this.#tasks.run('show log lines', () => session.check(this.#self));
    }
  }

  /** Queries this peer and all other live peers. A peer that does not reply maps to null. */
  async #collect(request: LogRequest): Promise<ReadonlyMap<PeerId, LogReply | null>> {
    const peers = this.#everybody();
    const replies = await Promise.all(peers.map((peer) => this.#ask(peer, request)));
    return new Map(peers.map((peer, index) => [peer, replies[index] ?? null]));
  }

  async #ask(peer: PeerId, request: LogRequest, signal?: AbortSignal): Promise<LogReply | null> {
    if (peer === this.#self) return answerLogRequest(this.#rings, this.#spool, request);
    try {
      return await askForLogs(this.#options.mesh, peer, request, signal);
    } catch (err) {
      this.#options.log.debug({ peer, app: request.app, err }, 'failed to fetch log lines from peer');
      return null;
    }
  }

  #everybody(): readonly PeerId[] {
    return [this.#self, ...this.#options.members().filter((peer) => peer !== this.#self)];
  }

  #session(app: AppId, filter: LogFilter, startedUs: number): TailSession {
    const ask = (peer: PeerId, after: LogPosition | null, signal: AbortSignal): Promise<LogReply | null> =>
      this.#ask(peer, { app, lines: RING_LINES, filter: {}, after, wantsPages: after !== null }, signal);
    return new TailSession({ app, filter, startedUs, ask });
  }

  /** Feeds the session until `signal` aborts or the result is disposed. */
  #watch(app: AppId, session: TailSession, signal: AbortSignal): Disposable {
    const watched = this.#watched.get(app) ?? { sessions: new Set(), unsubscribe: this.#subscribe(app) };
    watched.sessions.add(session);
    this.#watched.set(app, watched);
    this.#asker.refresh();
    const watching = new DisposableStack();
    watching.use(addAbortListener(signal, () => session.close()));
    watching.defer(() => {
      session.close();
      watched.sessions.delete(session);
      if (watched.sessions.size > 0) return;
      watched.unsubscribe();
      this.#watched.delete(app);
      this.#asker.refresh();
    });
    return watching;
  }

  #subscribe(app: AppId): () => void {
    return this.#options.mesh.subscribe(logTopic(app), (from, data) => {
      const batch = parseBatch(data);
      if (batch === null) this.#options.log.debug({ peer: from, app }, 'received an invalid log batch');
      else if (from !== this.#self) this.#deliver(app, from, batch);
    });
  }

  #deliver(app: AppId, from: PeerId, batch: LogBatch): void {
    for (const session of this.#watched.get(app)?.sessions ?? []) {
      this.#tasks.run('show log lines', () => session.receive(from, batch));
    }
  }

  /** For each watched app, the position in `peer`'s log of the local session that is furthest behind. */
  #known(peer: PeerId): Known {
    return new Map(
      [...this.#watched].map(([app, { sessions }]) => [
        app,
        [...sessions].map((session) => session.position(peer)).reduce(earlierOf),
      ]),
    );
  }

  /** Fetches the lines that gossip has not delivered by now. */
  async #catchUp(peer: PeerId, app: AppId, reached: LogPosition): Promise<void> {
    const behind = [...(this.#watched.get(app)?.sessions ?? [])].filter((session) => {
      const position = session.position(peer);
      return position === null || isLater(reached, position);
    });
    if (behind.length === 0) return;
    const checked = Promise.all(behind.map((session) => session.check(peer)));
    // A flood or a stalled reader must not hold up the poll, which also serves other apps.
    await Promise.race([checked, sleep(CATCH_UP_MS_MAX, undefined, { ref: false })]);
  }
}

function earlierOf(a: LogPosition | null, b: LogPosition | null): LogPosition | null {
  if (a === null || b === null) return null;
  return isLater(a, b) ? b : a;
}
