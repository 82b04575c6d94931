import { setImmediate as nextTurn } from 'node:timers/promises';
import { matchesFilter } from '../../../../src/monitoring/logs/filter.ts';
import {
  compareKeys,
  CONTEXT_MAX,
  directionOf,
  keyBefore,
  PageRoom,
  parseCursor,
  type Hit,
  type KeyedLine,
  type LineKey,
  type PeerFindings,
} from '../../../../src/monitoring/logs/findings.ts';
import { Grep } from '../../../../src/monitoring/logs/grep.ts';
import type { LogQuery } from '../../../../src/monitoring/logs/query-types.ts';
import { RowReader } from '../../../../src/monitoring/logs/rows.ts';
import type { Block, Shelf } from './shelf.ts';
import { freeBuffer } from '../../../lib/processes/spent-buffers.ts';

/** How long a search works before it lets the agent do other things. */
const TURN_MS = 4;
/** Without this limit, the context of a dyno's first line would cost a search of the whole week. */
const CONTEXT_BLOCKS_PER_LANE = 3;
const CACHED_BLOCKS_MAX = 16;
const EVERY_ROW = new Grep();

/** A row whose text is not decoded yet. */
type Mark = LineKey & { readonly reader: RowReader; readonly start: number };

/** For context: where the rows of one process begin in a block, oldest first. */
type ProcessRows = {
  readonly block: Block;
  readonly process: string;
  readonly bytes: Buffer;
  readonly reader: RowReader;
  readonly starts: readonly number[];
  isUsed: boolean;
};

/** One page of a search of one peer's lines. It holds that page and a few blocks, however many there are. */
export class ShelfSearch {
  readonly #shelf: Shelf;
  readonly #query: LogQuery;
  readonly #signal: AbortSignal;
  readonly #direction: 1 | -1;
  readonly #grep: Grep;
  /** The latest use comes last. */
  readonly #cache: ProcessRows[] = [];
  #turnEnd = performance.now() + TURN_MS;

  constructor(shelf: Shelf, query: LogQuery, signal: AbortSignal) {
    this.#shelf = shelf;
    this.#query = query;
    this.#signal = signal;
    this.#direction = directionOf(query);
    this.#grep = new Grep(query.grep);
  }

  /** @param withinMs for the hits, and once more for their context. Even with 0, each page makes progress. */
  async run(withinMs: number): Promise<PeerFindings> {
    const { lines, stop } = await this.#find(performance.now() + withinMs);
    const deadline = performance.now() + withinMs;
    const count = this.#query.grep ? Math.min(this.#query.context ?? 0, CONTEXT_MAX) : 0;
    const room = new PageRoom(this.#query.limit);
    const hits: Hit[] = [];
    for (const line of lines) {
      const context = count === 0 ? [] : await this.#contextOf(line, count);
      room.take(line, context);
      hits.push({ line, context });
      if (room.isFull || (count > 0 && performance.now() >= deadline)) break;
    }
    const last = hits.length < lines.length ? hits.at(-1)?.line : undefined;
    return { hits, stop: last ?? stop, reach: this.#shelf.reach() };
  }

  /** Blocks may overlap in time. A hit is certain of its place once all blocks that begin before it have been read. */
  async #find(deadline: number): Promise<{ lines: readonly KeyedLine[]; stop: LineKey | null }> {
    const { sinceUs = 0, untilUs = Number.MAX_SAFE_INTEGER, cursor, limit } = this.#query;
    const direction = this.#direction;
    const compare = (a: LineKey, b: LineKey): number => direction * compareKeys(a, b);
    const from =
      cursor === undefined ? keyBefore(direction === 1 ? sinceUs : untilUs, direction) : parseCursor(cursor);
    const inTime = this.#shelf
      .blocks(this.#query)
      .filter(({ minUs, maxUs }) => maxUs >= sinceUs && minUs <= untilUs);
    const blocks = this.#blocksAfter(inTime, from, direction);
    let lines: KeyedLine[] = [];
    /** The end of the page, once a hit did not fit. */
    let stop: LineKey | null = null;
    let ahead: Promise<Buffer> | undefined;
    for (const [index, block] of blocks.entries()) {
      const edge = keyBefore(direction === 1 ? block.minUs : block.maxUs, direction);
      if (stop !== null && compare(edge, stop) > 0) break;
      if (index > 0 && performance.now() >= deadline && compare(edge, from) > 0)
        return { lines: lines.filter((line) => compare(line, edge) < 0), stop: edge };
      const reading = ahead ?? block.read();
      ahead = blocks[index + 1]?.read();
      const marks: Mark[] = [];
      const bytes = await reading;
      await this.#scan(block, bytes, this.#grep, (reader, start) => {
        const { timeUs, seq } = reader;
        if (this.#isInTime(reader)) marks.push({ timeUs, peer: this.#shelf.peer, seq, reader, start });
      });
      const fresh = marks.filter(
        (mark) => compare(mark, from) > 0 && (stop === null || compare(mark, stop) < 0),
      );
      const found = fresh
        .sort(compare)
        .slice(0, limit + 1)
        .map((mark) => this.#lineAt(mark));
      freeBuffer(bytes);
      if (found.length === 0) continue;
      const all = [...lines, ...found];
      const room = new PageRoom(limit);
      lines = all.sort(compare).filter((line) => room.take(line));
      if (lines.length < all.length) stop = lines.at(-1) ?? from;
    }
    return { lines, stop };
  }

  /** Leaves out other hits, and the lines that belong to the previous hit. */
  async #contextOf(hit: KeyedLine, count: number): Promise<readonly KeyedLine[]> {
    const before = await this.#walk(hit, this.#direction === 1 ? -1 : 1, 2 * count);
    const after = await this.#walk(hit, this.#direction, count);
    this.#freeRowsFarFrom(hit);
    const unclaimed = before.endsAtHit ? Math.max(0, before.lines.length - count) : count;
    return [...before.lines.slice(0, unclaimed), ...after.lines];
  }

  /** The next lines of the hit's process, nearest first. */
  async #walk(
    hit: KeyedLine,
    direction: 1 | -1,
    count: number,
  ): Promise<{ lines: readonly KeyedLine[]; endsAtHit: boolean }> {
    if (performance.now() >= this.#turnEnd) await this.#pause();
    const { process } = hit;
    const opened = new Map<string, number>();
    let near: Mark[] = [];
    const blocks = this.#shelf.blocks({ source: this.#query.source, process });
    for (const block of this.#blocksAfter(blocks, hit, direction)) {
      const [start, farthest] = [this.#startOf(block, direction), near[count - 1]];
      if (farthest !== undefined && direction * compareKeys(start, farthest) > 0) break;
      const ofLane = opened.get(block.lane) ?? 0;
      if (ofLane >= CONTEXT_BLOCKS_PER_LANE) continue;
      if (direction * compareKeys(start, hit) > 0) opened.set(block.lane, ofLane + 1);
      const { reader, starts } = await this.#rowsOf(block, process);
      const markAt = (start: number): Mark => this.#markAt(reader, start);
      const at = countWhile(starts, (start) => compareKeys(markAt(start), hit) < 0);
      near = [...near, ...starts.slice(Math.max(0, at - count), at + count + 1).map(markAt)]
        .filter((mark) => direction * compareKeys(mark, hit) > 0)
        .sort((a, b) => direction * compareKeys(a, b))
        .slice(0, count);
    }
    const lines: KeyedLine[] = [];
    for (const mark of near) {
      const line = this.#lineAt(mark);
      if (this.#isInTime(line) && this.#grep.matches(line.text)) return { lines, endsAtHit: true };
      lines.push(line);
      if (performance.now() >= this.#turnEnd) await this.#pause();
    }
    return { lines, endsAtHit: false };
  }

  async #rowsOf(block: Block, process: string): Promise<ProcessRows> {
    const index = this.#cache.findIndex((each) => each.block === block && each.process === process);
    const cached = index === -1 ? undefined : this.#cache.splice(index, 1)[0];
    const rows = cached ?? (await this.#readRowsOf(block, process));
    rows.isUsed = true;
    if (this.#cache.push(rows) > CACHED_BLOCKS_MAX) this.#cache.shift();
    return rows;
  }

  #freeRowsFarFrom({ timeUs }: LineKey): void {
    for (const rows of this.#cache.splice(0)) {
      if (rows.isUsed || (rows.block.minUs <= timeUs && timeUs <= rows.block.maxUs)) this.#cache.push(rows);
      else freeBuffer(rows.bytes);
      rows.isUsed = false;
    }
  }

  async #readRowsOf(block: Block, process: string): Promise<ProcessRows> {
    const bytes = await block.read();
    const starts: number[] = [];
    const times: number[] = [];
    await this.#scan(block, bytes, EVERY_ROW, ({ origin, timeUs }, start) => {
      if (origin.process !== process) return;
      starts.push(start);
      times.push(timeUs);
    });
    // Rows are stored by `seq`, which the stable sort keeps for equal times.
    const order = starts.map((_, index) => index).sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0));
    return {
      block,
      process,
      bytes,
      reader: new RowReader(bytes),
      starts: order.map((index) => starts[index] ?? 0),
      isUsed: true,
    };
  }

  async #scan(
    block: Block,
    bytes: Buffer,
    grep: Grep,
    visit: (row: RowReader, start: number) => void,
  ): Promise<void> {
    this.#signal.throwIfAborted();
    const slices = grep.scan(bytes, (row, start) => {
      if (matchesFilter(this.#query, row.origin) && this.#shelf.shows(block, row)) visit(row, start);
    });
    for (const _ of slices) if (performance.now() >= this.#turnEnd) await this.#pause();
  }

  #markAt(reader: RowReader, start: number): Mark {
    reader.read(start);
    return { timeUs: reader.timeUs, peer: this.#shelf.peer, seq: reader.seq, reader, start };
  }

  /** The blocks that reach beyond the key, in the order in which they begin. */
  #blocksAfter(blocks: readonly Block[], key: LineKey, direction: 1 | -1): readonly Block[] {
    return blocks
      .filter((block) => direction * compareKeys(this.#startOf(block, -direction), key) > 0)
      .sort((a, b) => direction * compareKeys(this.#startOf(a, direction), this.#startOf(b, direction)));
  }

  /** In this direction, none of the block's rows comes before that key. */
  #startOf({ minUs, maxUs, firstSeq, lastSeq }: Block, direction: number): LineKey {
    const { peer } = this.#shelf;
    return direction === 1 ? { timeUs: minUs, peer, seq: firstSeq } : { timeUs: maxUs, peer, seq: lastSeq };
  }

  #lineAt({ reader, start }: Mark): KeyedLine {
    reader.read(start);
    return Object.assign(reader.line, { peer: this.#shelf.peer });
  }

  #isInTime({ timeUs }: { readonly timeUs: number }): boolean {
    return timeUs >= (this.#query.sinceUs ?? 0) && timeUs <= (this.#query.untilUs ?? Infinity);
  }

  async #pause(): Promise<void> {
    await nextTurn();
    this.#signal.throwIfAborted();
    this.#turnEnd = performance.now() + TURN_MS;
  }
}

/** A binary search. */
function countWhile(sorted: readonly number[], isBefore: (value: number) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(sorted[middle] ?? 0)) low = middle + 1;
    else high = middle;
  }
  return low;
}
