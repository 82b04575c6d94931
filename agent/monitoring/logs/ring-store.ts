import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogClock } from '../../../src/monitoring/logs/expiry.ts';
import type { LogPage, NewLine } from '../../../src/monitoring/logs/page.ts';
import type { StoredLine } from '../../../src/monitoring/logs/rows.ts';
import type { Segment } from '../../../src/monitoring/logs/segment.ts';
import { removeTree } from '../../lib/files/remove-tree.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import { isAppId } from './app-id.ts';
import { AppFiles, type Overflow } from './files/app-files.ts';
import { LANE_LIMITS, type LaneHost, type LaneLimits } from './files/lane-writer.ts';
import { LogRing, RING_LINES } from './ring.ts';
import type { KeptLog, UpkeepOptions } from './files/upkeep.ts';

/** A dyno's line cannot wait much longer: see `agent/peer/output-positions.ts`. */
const WRITE_MS = 200;
/** Linux keeps written data in memory for this long (`vm.dirty_expire_centisecs`). */
const WRITE_BACK_MS = 30_000;
const JUMP_MS_MIN = 60_000;

export type RetentionOptions = UpkeepOptions & {
  /** Null, which is the default, keeps only the rings. */
  readonly retentionMs?: () => number | null;
  readonly isDestroyed?: (app: AppId) => boolean;
  readonly laneLimits?: Partial<LaneLimits>;
};

export type RingStoreOptions = RetentionOptions & {
  /** Holds one subfolder per app. */
  readonly dir: string;
  readonly self: PeerId;
  readonly log: Logger;
  /** Wall-clock ms. */
  readonly now: () => number;
  /** See `RingOwner`. */
  readonly onEvicted?: (app: AppId, page: LogPage) => void;
};

/** Keeps the rings of all apps in memory, and copies their lines to the apps' files after a short delay. */
export class RingStore implements AsyncDisposable {
  /** Identifies this run of the agent. Sequence numbers are comparable only within one run. */
  boot = 0;
  isClosing = false;
  readonly betweenWrites: ReturnType<typeof oneAtATime> = oneAtATime();
  /** Upkeep has its own queue, so that packing and syncing delay no new line. */
  readonly #betweenUpkeeps = oneAtATime();
  readonly #options: RingStoreOptions;
  readonly #host: LaneHost;
  readonly #apps = new Map<AppId, KeptLog>();
  /** The apps whose last write failed, and the upkeep if it did. */
  readonly #failing = new Set<AppId | undefined>();
  readonly #removed = new Set<AppId>();
  readonly #fresh = new WeakSet<Segment>();
  #timer: NodeJS.Timeout | null = null;
  #nextWrite: Promise<void> | null = null;
  #nextUpkeep: Promise<void> | null = null;
  #lastNumber = 0;
  #clockOffsetMs: number;
  #steadySince = performance.now();

  private constructor(options: RingStoreOptions) {
    this.#options = options;
    this.#clockOffsetMs = options.now() - performance.now();
    this.#host = {
      limits: { ...LANE_LIMITS, ...options.laneLimits },
      now: options.now,
      retentionMs: () => this.retentionMs,
      nextNumber: () => ++this.#lastNumber,
      onClosed: (segment, openMs) => {
        if (openMs < WRITE_BACK_MS) this.#fresh.add(segment);
        void this.collect();
      },
    };
  }

  /** Refills the rings from the newest files. */
  static async open(options: RingStoreOptions): Promise<RingStore> {
    const store = new RingStore(options);
    await store.#load();
    return store;
  }

  get retentionMs(): number | null {
    return this.#options.retentionMs?.() ?? null;
  }

  get logs(): readonly KeptLog[] {
    return [...this.#apps.values()];
  }

  get segments(): readonly Segment[] {
    return ([] as Segment[]).concat(...this.logs.map(({ files }) => [...files.segments]));
  }

  logOf(app: AppId): KeptLog | null {
    return this.#apps.get(app) ?? null;
  }

  ring(app: AppId): LogRing | null {
    return this.#apps.get(app)?.ring ?? null;
  }

  /** Whether the segment filled up before its first lines had to reach the disk. */
  isFresh(segment: Segment): boolean {
    return this.#fresh.has(segment);
  }

  readClock(): LogClock {
    const [nowMs, mono] = [this.#options.now(), performance.now()];
    if (Math.abs(nowMs - mono - this.#clockOffsetMs) > JUMP_MS_MIN) this.#steadySince = mono;
    this.#clockOffsetMs = nowMs - mono;
    return { nowMs, steadyMs: mono - this.#steadySince };
  }

  /** Stores a line under the next sequence number. */
  append(line: NewLine & { readonly app: AppId }): void {
    (this.#apps.get(line.app) ?? this.#create(line.app))?.ring.push(line);
    this.#writeSoon();
  }

  skip(app: AppId, count: number): void {
    (this.#apps.get(app) ?? this.#create(app))?.ring.skip(count);
  }

  /** Writes the new lines now. Never rejects. */
  flush(): Promise<void> {
    return (this.#nextWrite ??= this.betweenWrites(() => {
      this.#nextWrite = null;
      return this.#writeAll('wait');
    }));
  }

  /** Packs and deletes segments. Never rejects. */
  collect(): Promise<void> {
    return (this.#nextUpkeep ??= this.#betweenUpkeeps(async () => {
      this.#nextUpkeep = null;
      if (this.#apps.size === 0) return;
      const upkeep = import('./files/upkeep.ts').then(({ keepUp }) => keepUp(this, this.#options));
      await this.#warnOnce(undefined, upkeep, 'cannot pack or delete log files');
    }));
  }

  /** The lines are out of reach at once. If their files cannot be deleted, it throws, and a repeat tries again. */
  async remove(app: AppId): Promise<void> {
    if (!isAppId(app)) return;
    this.#apps.delete(app);
    this.#removed.add(app);
    await this.#betweenUpkeeps(() => this.betweenWrites(() => removeTree(join(this.#options.dir, app))));
    this.#failing.delete(app);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isClosing = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.betweenWrites(() => this.#writeAll('force'));
    await this.#betweenUpkeeps(async () => undefined);
  }

  async #load(): Promise<void> {
    const { dir, now } = this.#options;
    await mkdir(dir, { recursive: true, mode: 0o700 });
    const folders = new Map<AppId, readonly string[]>();
    for (const app of (await readdir(dir)).filter(isAppId)) {
      await this.#warnOnce(
        app,
        readdir(join(dir, app)).then((names) => folders.set(app, names)),
        'cannot read log lines',
      );
      for (const name of folders.get(app) ?? [])
        this.#lastNumber = Math.max(this.#lastNumber, Number(/^\d{1,14}(?=\.)/.exec(name) ?? 0));
    }
    const loaded: { app: AppId; files: AppFiles; lines: readonly StoredLine[] }[] = [];
    for (const [app, names] of folders) {
      const files = new AppFiles(this.#host, join(dir, app));
      await files.load(names);
      const isOld = names.some((name) => name.endsWith('.jsonl'));
      loaded.push({
        app,
        files,
        lines: await (isOld ? this.#convert(app, files) : files.latest(RING_LINES)),
      });
    }
    // The boot id must increase even if the clock was set back.
    const lastMs = loaded.map(({ lines }) => Math.floor((lines.at(-1)?.timeUs ?? 0) / 1_000) + 1);
    this.boot = Math.max(Math.floor(now()), ...lastMs);
    for (const { app, files, lines } of loaded) this.#keep(app, files, lines);
  }

  async #convert(app: AppId, files: AppFiles): Promise<readonly StoredLine[]> {
    const { takeOldRing, replaceOldRing } = await import('./files/old-ring.ts');
    const lines = await takeOldRing(files, app, this.#options.self);
    await this.#warnOnce(app, replaceOldRing(files), 'cannot write log lines');
    return lines;
  }

  #create(app: AppId): KeptLog | null {
    // Its dynos may still be stopping. A concurrent restore can bring the app back.
    if (this.#removed.has(app) && this.#options.isDestroyed?.(app) === true) return null;
    if (isAppId(app)) return this.#keep(app, new AppFiles(this.#host, join(this.#options.dir, app)), []);
    this.#options.log.warn({ app }, 'dropped log line with an invalid app id');
    return null;
  }

  #keep(app: AppId, files: AppFiles, lines: readonly StoredLine[]): KeptLog {
    const onEvicted = (page: LogPage): void => {
      if (page.lastSeq > files.takenSeq && this.retentionMs !== null) files.take([page], 'drop');
      this.#options.onEvicted?.(app, page);
    };
    const ring = new LogRing(
      { app, peer: this.#options.self, boot: this.boot, onEvicted },
      lines,
      files.takenSeq,
    );
    const kept = { ring, files };
    this.#apps.set(app, kept);
    return kept;
  }

  #writeSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      void this.flush();
    }, WRITE_MS).unref();
  }

  async #writeAll(overflow: Overflow): Promise<void> {
    for (const [app, { ring, files }] of this.#apps) {
      if (ring.position.seq > files.takenSeq && files.take(ring.pagesAfter(files.takenSeq), overflow))
        this.#writeSoon();
      if (files.isDirty) await this.#warnOnce(app, files.write(), 'cannot write log lines');
    }
  }

  /** Logs are best effort. Warns once per series of failures, because writes are attempted several times a second. */
  async #warnOnce(app: AppId | undefined, work: Promise<unknown>, message: string): Promise<void> {
    try {
      await work;
      this.#failing.delete(app);
    } catch (err) {
      if (!this.#failing.has(app)) this.#options.log.warn({ app, err }, message);
      this.#failing.add(app);
    }
  }
}
