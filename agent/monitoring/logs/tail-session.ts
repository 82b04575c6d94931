import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { AppId, PeerId } from '../../../src/ids.ts';
import { matchesFilter } from '../../../src/monitoring/logs/filter.ts';
import type { LogFilter, LogLine } from '../../../src/monitoring/logs/line.ts';
import { parsePage } from '../../../src/monitoring/logs/page.ts';
import { advance, isLater, type LogPosition } from '../../../src/monitoring/logs/position.ts';
import { fromWireLine, type LogBatch } from '../../../src/monitoring/logs/wire.ts';
import type { LogItem } from '../../../src/interfaces/logs.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { LogReply } from './exchange.ts';
import { WatchQueue } from './watch-queue.ts';

/** Maximum batches buffered per peer while earlier, missing lines are fetched. */
const INBOX_BATCHES_MAX = 64;
/** Larger batches outlive garbage collections, which costs time and memory. */
const BATCH_ITEMS_MAX = 128;
const RETRY_PAUSES_MS = [200, 800];

export type TailOptions = {
  readonly app: AppId;
  readonly filter: LogFilter;
  /** Wall-clock microseconds. For a peer without a known position, fetched lines older than this are skipped. */
  readonly startedUs: number;
  /** Fetches a peer's lines after a position, or all of them if `after` is null. Resolves to null on failure. */
  readonly ask: (peer: PeerId, after: LogPosition | null, signal: AbortSignal) => Promise<LogReply | null>;
};

type Inbox = { readonly waiting: (LogBatch | 'check')[]; isBusy: boolean };

/**
 * One watcher of an app's log. Gossip is fast but can lose batches. Sequence numbers reveal the missing lines, which
 * are fetched from the peer that logged them. Lines that cannot be fetched are reported as a gap.
 */
export class TailSession {
  readonly #options: TailOptions;
  readonly #queue = new WatchQueue();
  readonly #closed = new AbortController();
  readonly #positions = new Map<PeerId, LogPosition>();
  readonly #inboxes = new Map<PeerId, Inbox>();
  /** Peers whose retries all failed. Their lines do not wait for more retries until a fetch succeeds. */
  readonly #failing = new Set<PeerId>();
  #isLive = false;

  constructor(options: TailOptions) {
    this.#options = options;
    // Each peer's pending request listens.
    setMaxListeners(0, this.#closed.signal);
  }

  /** Records where `peer`'s backlog ends. Call before `goLive`. */
  startAt(peer: PeerId, position: LogPosition): void {
    this.#positions.set(peer, position);
  }

  /** Call after showing the backlog. Releases the buffered lines, except those that the backlog included. */
  async goLive(): Promise<void> {
    this.#isLive = true;
    await Promise.all([...this.#inboxes.keys()].map((peer) => this.#work(peer)));
  }

  /** Accepts a batch from gossip. */
  async receive(peer: PeerId, batch: LogBatch): Promise<void> {
    await this.#add(peer, batch);
  }

  /** This watcher's position in a peer's log; null if not known yet. */
  position(peer: PeerId): LogPosition | null {
    return this.#positions.get(peer) ?? null;
  }

  /** Fetches a peer's latest lines. If gossip lost them, there may be no later batch to reveal the loss. */
  async check(peer: PeerId): Promise<void> {
    await this.#add(peer, 'check');
  }

  next(): Promise<readonly LogItem[] | null> {
    return this.#queue.take();
  }

  close(): void {
    this.#closed.abort();
    this.#inboxes.clear();
    this.#queue.close();
  }

  async #add(peer: PeerId, work: LogBatch | 'check'): Promise<void> {
    const inbox = this.#inboxes.get(peer) ?? { waiting: [], isBusy: false };
    this.#inboxes.set(peer, inbox);
    if (work !== 'check' || !inbox.waiting.includes(work)) inbox.waiting.push(work);
    // Sequence numbers reveal the dropped batch later. Its lines are then fetched or reported as a gap.
    if (inbox.waiting.length > INBOX_BATCHES_MAX) inbox.waiting.shift();
    if (this.#isLive) await this.#work(peer);
  }

  /** Processes one peer's inbox in order, fetching missing lines before those that follow them. */
  async #work(peer: PeerId): Promise<void> {
    const inbox = this.#inboxes.get(peer);
    if (inbox === undefined || inbox.isBusy) return;
    inbox.isBusy = true;
    try {
      for (let work = inbox.waiting.shift(); work !== undefined; work = inbox.waiting.shift()) {
        if (work === 'check' || this.#hasHoleBefore(peer, work)) await this.#fill(peer);
        if (work !== 'check') await this.#showBatch(peer, work);
      }
    } finally {
      inbox.isBusy = false;
    }
  }

  #hasHoleBefore(peer: PeerId, batch: LogBatch): boolean {
    const position = this.#positions.get(peer);
    // Without a position, lines before the peer's first batch may have been missed.
    if (position === undefined) return true;
    // Only the peer knows whether a batch with a lower boot id is late or new.
    return batch.boot < position.boot || advance(position, batch.boot, batch.seq).missed > 0;
  }

  async #fill(peer: PeerId): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const reply = await this.#fetch(peer, signal);
      if (reply !== null) await this.#showReply(peer, reply);
      if (reply?.hasMore !== true) return;
      await nextTurn();
    }
  }

  async #fetch(peer: PeerId, signal: AbortSignal): Promise<LogReply | null> {
    let reply = await this.#options.ask(peer, this.position(peer), signal);
    for (const pauseMs of RETRY_PAUSES_MS) {
      if (reply !== null || this.#failing.has(peer)) break;
      await pause(pauseMs * (0.5 + Math.random()), signal);
      if (!signal.aborted) reply = await this.#options.ask(peer, this.position(peer), signal);
    }
    if (reply === null) this.#failing.add(peer);
    else this.#failing.delete(peer);
    return reply;
  }

  async #showReply(peer: PeerId, { lines, pages = [], position, afterSeq = 0 }: LogReply): Promise<void> {
    const { app, startedUs } = this.#options;
    // A reply always comes from the peer's current boot, whose id is lower if its clock was set back.
    if (position.boot < (this.position(peer)?.boot ?? 0))
      this.#positions.set(peer, { boot: position.boot, seq: afterSeq });
    const first = this.#positions.has(peer) ? 0 : lines.findIndex((line) => line.timeUs >= startedUs);
    if (first !== -1) await this.#show(peer, lines.slice(first), position.boot);
    for (const page of pages) await this.#show(peer, parsePage(page, app, peer, afterSeq), position.boot);
    // Advance even if the peer sent no lines, for example after its restart. Otherwise it would be queried forever.
    const reached = this.position(peer);
    if (reached !== null && !isLater(position, reached)) return;
    this.#positions.set(peer, position);
    const dropped = position.seq - (reached ?? position).seq;
    if (dropped > 0) await this.#queue.put([{ gap: { peer, dropped } }]);
  }

  #showBatch(peer: PeerId, { boot, seq, lines }: LogBatch): Promise<void> {
    const numbered = lines.map((line, index) => fromWireLine(line, this.#options.app, peer, seq + index));
    return this.#show(peer, numbered, boot);
  }

  async #show(peer: PeerId, lines: Iterable<LogLine>, boot: number): Promise<void> {
    const items: LogItem[] = [];
    let reached = this.#positions.get(peer);
    for (const line of lines) {
      const { position, isFresh, missed } = advance(reached, boot, line.seq);
      reached = position;
      if (missed > 0) items.push({ gap: { peer, dropped: missed } });
      if (isFresh && matchesFilter(this.#options.filter, line)) items.push({ line, boot });
      if (items.length >= BATCH_ITEMS_MAX) await this.#queue.put(items.splice(0));
    }
    if (reached !== undefined) this.#positions.set(peer, reached);
    await this.#queue.put(items);
  }
}
