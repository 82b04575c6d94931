import { EventEmitter, on } from 'node:events';
import type { AppId, PeerId } from '../../src/ids.ts';
import { matchesFilter } from '../../src/monitoring/logs/filter.ts';
import type { LogFilter, LogLine } from '../../src/monitoring/logs/line.ts';
import type { LogItem, Logs } from '../../src/interfaces/logs.ts';
import { ringShelf } from '../../agent/monitoring/logs/search/shelf.ts';
import { ShelfSearch } from '../../agent/monitoring/logs/search/shelf-search.ts';
import { mergeFindings } from '../../src/monitoring/logs/findings.ts';
import type { LogFindings, LogQuery } from '../../src/monitoring/logs/query-types.ts';

/** Logs of one peer, in memory. */
export class MemoryLogs implements Logs {
  readonly lines: LogLine[] = [];
  readonly missing: PeerId[] = [];
  readonly #items = new EventEmitter();

  append(line: {
    app: AppId;
    source: 'app' | 'heroku';
    process: string;
    text: string;
    timeUs?: number;
  }): void {
    const seq = this.lines.length;
    const full: LogLine = { timeUs: 1_000_000 * (seq + 1), peer: '12D3KooWlogs' as PeerId, seq, ...line };
    this.lines.push(full);
    this.emit({ line: full, boot: 1 });
  }

  lose(_app: AppId, dropped: number): void {
    if (dropped > 0) this.emit({ gap: { peer: '12D3KooWlogs' as PeerId, dropped } });
  }

  emit(item: LogItem): void {
    this.#items.emit('item', item);
  }

  async recent(app: AppId, lines: number, filter: LogFilter) {
    return { lines: this.#last(app, lines, filter), missing: this.missing };
  }

  async search(app: AppId, query: LogQuery, signal: AbortSignal): Promise<LogFindings> {
    const shelf = ringShelf('12D3KooWlogs' as PeerId, this.#last(app, Infinity, {}), undefined);
    const found = await new ShelfSearch(shelf, query, signal).run(Infinity);
    return { ...mergeFindings(app, query, new Map([[shelf.peer, found]])), missing: this.missing };
  }

  async *tail(
    app: AppId,
    lines: number,
    filter: LogFilter,
    signal: AbortSignal,
  ): AsyncIterable<readonly LogItem[]> {
    const items = on(this.#items, 'item', { signal });
    yield this.#last(app, lines, filter).map((line) => ({ line, boot: 1 }));
    for await (const [item] of items) yield [item as LogItem];
  }

  async *follow(
    app: AppId,
    _from: ReadonlyMap<PeerId, unknown>,
    _sinceUs: number,
    signal: AbortSignal,
  ): AsyncIterable<readonly LogItem[]> {
    yield* this.tail(app, this.lines.length, {}, signal);
  }

  async collect(): Promise<void> {}

  async remove(app: AppId): Promise<void> {
    for (const line of this.lines.splice(0)) if (line.app !== app) this.lines.push(line);
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  #last(app: AppId, lines: number, filter: LogFilter): readonly LogLine[] {
    const fitting = this.lines.filter((line) => line.app === app && matchesFilter(filter, line));
    return lines === 0 ? [] : fitting.slice(-lines);
  }
}
