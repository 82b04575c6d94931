import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import type { AppId } from '../../../src/ids.ts';
import { PAGE_BYTES, type LogPage } from '../../../src/monitoring/logs/page.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { Tasks } from '../../lib/waiting/tasks.ts';
import { freeBytesOf } from '../../lib/files/keep-room.ts';

const SEGMENT_BYTES = 8 * PAGE_BYTES;
/** For all apps together: about ten seconds of 100,000 lines a second. */
const SEGMENTS_MAX = 256;
/** Full segments that wait in memory, for all apps together. */
const HELD_MAX = 8;
/** If the disk is further behind than this, segments are dropped. */
const WRITES_MAX = 16;
/** Also limits how far a slow reader falls behind in a long flood. */
const KEEP_MS = 60_000;
const SWEEP_MS = 10_000;

/** Tests override these. */
export type SpoolLimits = { readonly segmentsMax?: number; readonly freeMiBMin?: number };

type SpoolParts = SpoolLimits & {
  readonly dir: string;
  /** The last line that all of an app's readers have. */
  readonly readSeqOf: (app: AppId) => number;
  readonly chores: Chores;
  readonly log: Logger;
};

type Segment = {
  readonly path: string;
  readonly pages: { readonly lastSeq: number; readonly start: number; readonly end: number }[];
  readonly openedAt: number;
  /** Null once the segment is on disk. */
  buffer: Buffer | null;
  written: Promise<void> | null;
};

/**
 * Keeps the pages that left the rings of watched apps, so that a reader can fall behind a flood without loss. The
 * newest segments are in memory. An older one goes to disk only if a reader may still need it.
 */
export class LogSpool {
  readonly #parts: SpoolParts;
  readonly #tasks: Tasks;
  readonly #apps = new Map<AppId, Segment[]>();
  /** Oldest first. */
  readonly #held = new Map<Segment, AppId>();
  /** Reused, because the garbage collector frees large buffers late. */
  #spares: Buffer[] = [];
  #opened = 0;
  #writes = 0;
  #isFailing = false;
  readonly #sweeper: KeptChore;

  constructor(parts: SpoolParts) {
    this.#parts = parts;
    this.#tasks = new Tasks(parts.log);
    this.#sweeper = parts.chores.keep({
      name: 'drop old spooled log lines',
      isDue: () => this.#apps.size > 0 || this.#spares.length > 0,
      firstMs: SWEEP_MS,
      everyMs: SWEEP_MS,
      run: () => this.#sweep(),
    });
  }

  add(app: AppId, { bytes, lastSeq }: LogPage): void {
    const last = this.#apps.get(app)?.at(-1);
    const isFull = last !== undefined && sizeOf(last) + bytes.length > SEGMENT_BYTES;
    if (isFull) this.#hold(app, last);
    const segment = last === undefined || isFull ? this.#open(app) : last;
    const start = sizeOf(segment);
    if (segment.buffer !== null)
      segment.pages.push({ lastSeq, start, end: start + bytes.copy(segment.buffer, start) });
  }

  /** The next pages with lines after `seq`, or null if there are none. An unreadable segment yields no pages. */
  read(
    app: AppId,
    seq: number,
  ): { readonly lastSeq: number; readonly pages: Promise<readonly Buffer[]> } | null {
    const segment = this.#apps.get(app)?.find((each) => lastSeqOf(each) > seq);
    return segment === undefined ? null : { lastSeq: lastSeqOf(segment), pages: this.#pagesOf(segment, seq) };
  }

  remove(app: AppId): void {
    for (const segment of this.#apps.get(app) ?? []) this.#drop(app, segment);
  }

  /** Deletes everything, including the files of a crashed agent. */
  async clear(): Promise<void> {
    for (const app of this.#apps.keys()) this.remove(app);
    this.#sweep();
    await this.#tasks.settled();
    await rm(this.#parts.dir, { recursive: true, force: true }).catch((err: unknown) => this.#warn(err));
  }

  async #pagesOf(segment: Segment, seq: number): Promise<readonly Buffer[]> {
    const { buffer, path } = segment;
    const wanted = segment.pages.filter(({ lastSeq }) => lastSeq > seq);
    if (buffer !== null) return wanted.map(({ start, end }) => Buffer.from(buffer.subarray(start, end)));
    try {
      const bytes = await readFile(path);
      return wanted.map(({ start, end }) => bytes.subarray(start, end));
    } catch (err) {
      this.#parts.log.debug({ err }, 'cannot read spooled log lines');
      return [];
    }
  }

  #open(app: AppId): Segment {
    const wasEmpty = this.#apps.size === 0;
    this.#makeRoom();
    this.#opened += 1;
    const buffer = this.#spares.pop() ?? Buffer.allocUnsafeSlow(SEGMENT_BYTES);
    const path = join(this.#parts.dir, String(this.#opened));
    const segment: Segment = { path, pages: [], openedAt: performance.now(), buffer, written: null };
    this.#apps.set(app, [...(this.#apps.get(app) ?? []), segment]);
    if (wasEmpty) this.#sweeper.wake();
    return segment;
  }

  /** The app that holds the most gives way, so that a flood does not displace other apps' lines. */
  #makeRoom(): void {
    const { segmentsMax = SEGMENTS_MAX } = this.#parts;
    const all = [...this.#apps];
    if (all.reduce((sum, [, segments]) => sum + segments.length, 0) < segmentsMax) return;
    const [app, [oldest]] = all.reduce((a, b) => (b[1].length > a[1].length ? b : a));
    if (oldest !== undefined) this.#drop(app, oldest);
  }

  #hold(app: AppId, full: Segment): void {
    this.#held.set(full, app);
    for (const [segment, owner] of this.#held) {
      if (this.#held.size <= HELD_MAX) return;
      this.#held.delete(segment);
      if (lastSeqOf(segment) <= this.#parts.readSeqOf(owner)) this.#drop(owner, segment);
      else if (this.#writes >= WRITES_MAX) this.#drop(owner, segment);
      else segment.written = this.#write(owner, segment);
    }
  }

  async #write(app: AppId, segment: Segment): Promise<void> {
    const { dir, freeMiBMin = FLOOR_MIB } = this.#parts;
    const { buffer } = segment;
    if (buffer === null) return;
    this.#writes += 1;
    try {
      await mkdir(dir, { recursive: true, mode: 0o700 });
      if ((await freeBytesOf(dir)) < freeMiBMin * 1024 ** 2) throw new Error('The disk is nearly full');
      await writeFile(segment.path, buffer.subarray(0, sizeOf(segment)), { mode: 0o600 });
      this.#isFailing = false;
    } catch (err) {
      this.#warn(err);
      this.#drop(app, segment);
    } finally {
      this.#writes -= 1;
      this.#recycle(segment);
    }
  }

  #recycle(segment: Segment): void {
    if (segment.buffer !== null) this.#spares.push(segment.buffer);
    segment.buffer = null;
  }

  #drop(app: AppId, segment: Segment): void {
    const rest = (this.#apps.get(app) ?? []).filter((each) => each !== segment);
    if (rest.length === 0) this.#apps.delete(app);
    else this.#apps.set(app, rest);
    this.#held.delete(segment);
    if (segment.written === null) return this.#recycle(segment);
    this.#tasks.run('remove spooled log lines', async () => {
      await segment.written;
      await rm(segment.path, { force: true }).catch((err: unknown) => this.#warn(err));
    });
  }

  #sweep(): void {
    for (const [app, segments] of this.#apps) {
      for (const segment of segments)
        if (performance.now() - segment.openedAt > KEEP_MS) this.#drop(app, segment);
    }
    this.#spares = [];
  }

  /** Warns once per series of failures. */
  #warn(err: unknown): void {
    if (!this.#isFailing) this.#parts.log.warn({ err }, 'cannot spool log lines');
    this.#isFailing = true;
  }
}

function sizeOf({ pages }: Segment): number {
  return pages.at(-1)?.end ?? 0;
}

function lastSeqOf({ pages }: Segment): number {
  return pages.at(-1)?.lastSeq ?? 0;
}
