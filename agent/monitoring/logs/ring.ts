import type { AppId, PeerId } from '../../../src/ids.ts';
import { matchesFilter } from '../../../src/monitoring/logs/filter.ts';
import type { LogFilter, LogLine } from '../../../src/monitoring/logs/line.ts';
import {
  LogPage,
  PAGE_BYTES,
  parsePage,
  type NewLine,
  PageReader,
} from '../../../src/monitoring/logs/page.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import type { StoredLine } from '../../../src/monitoring/logs/rows.ts';

// What Heroku keeps per app. https://devcenter.heroku.com/articles/logging#log-history-limits
export const RING_LINES = 1_500;
/** Memory limit of one app's ring, regardless of line length. */
export const RING_BYTES_MAX = 4 * 1024 * 1024;

export type RingOwner = {
  readonly app: AppId;
  readonly peer: PeerId;
  readonly boot: number;
  /** Receives each page that leaves the ring. The page is valid only during the call. */
  readonly onEvicted: (page: LogPage) => void;
};

/** The latest lines that one app logged on this peer, oldest first. */
export class LogRing {
  readonly #owner: RingOwner;
  /** The last sequence number stored by earlier runs of the agent. */
  readonly loadedSeq: number;
  readonly #pages: LogPage[] = [];
  #count = 0;
  #lastSeq = 0;

  /** @param storedSeq is above that of the lines if the last ones could not be read */
  constructor(owner: RingOwner, lines: readonly StoredLine[] = [], storedSeq = 0) {
    this.#owner = owner;
    for (const line of lines.slice(-RING_LINES)) this.push(line, line.seq);
    this.#lastSeq = Math.max(this.#lastSeq, storedSeq);
    this.loadedSeq = this.#lastSeq;
  }

  get position(): LogPosition {
    return { boot: this.#owner.boot, seq: this.#lastSeq };
  }

  get first(): Pick<LogLine, 'timeUs' | 'seq'> | null {
    const line = new PageReader(this.#pages[0]?.bytes ?? Buffer.alloc(0));
    return line.next() ? line : null;
  }

  dropWhile(hasExpired: (line: Pick<LogLine, 'timeUs' | 'seq'>) => boolean): void {
    const { app, peer } = this.#owner;
    const { first, position } = this;
    if (first === null || !hasExpired(first)) return;
    const lines = this.#pages.splice(0).flatMap((page) => [...parsePage(page.bytes, app, peer, -1)]);
    this.#count = 0;
    for (const line of lines) if (this.#count > 0 || !hasExpired(line)) this.push(line, line.seq);
    this.#lastSeq = position.seq;
  }

  push(line: NewLine, seq = this.#lastSeq + 1): void {
    if (this.#pages.at(-1)?.add(seq, line) !== true) this.#turnPage().add(seq, line);
    this.#lastSeq = seq;
    this.#count += 1;
  }

  /** Uses up the numbers of lost lines, so that every reader counts them. */
  skip(count: number): void {
    this.#lastSeq += count;
  }

  /** The newest `count` lines that match the filter, oldest first. */
  last(count: number, filter: LogFilter): readonly LogLine[] {
    if (count === 0) return [];
    return this.after(-1)
      .filter((line) => matchesFilter(filter, line))
      .slice(-count);
  }

  after(seq: number): readonly LogLine[] {
    const { app, peer } = this.#owner;
    return this.pagesAfter(seq)
      .flatMap((page) => [...parsePage(page.bytes, app, peer, seq)])
      .slice(-RING_LINES);
  }

  /** The pages are valid until the next `push`. */
  pagesAfter(seq: number): readonly LogPage[] {
    return this.#pages.filter((page) => page.lastSeq > seq);
  }

  /** The last line that a reader has. Lines that reuse a sequence number after a crash count as new. */
  seqOf(position: LogPosition): number {
    return position.boot === this.#owner.boot ? position.seq : Math.min(position.seq, this.loadedSeq);
  }

  #turnPage(): LogPage {
    let spare: LogPage | null = null;
    for (let oldest = this.#pages[0]; oldest !== undefined; oldest = this.#pages[0]) {
      if (this.#count - oldest.count < RING_LINES && this.#pages.length * PAGE_BYTES < RING_BYTES_MAX) break;
      this.#pages.shift();
      this.#count -= oldest.count;
      this.#owner.onEvicted(oldest);
      spare = oldest;
    }
    const page = spare?.recycle() ?? new LogPage(Buffer.alloc(0));
    this.#pages.push(page);
    return page;
  }
}
