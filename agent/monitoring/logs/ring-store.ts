import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { LogLine } from '../../../src/monitoring/logs/line.ts';
import type { LogPage, NewLine } from '../../../src/monitoring/logs/page.ts';
import { isAppId } from './app-id.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import { RingFile } from './ring-file.ts';
import { LogRing } from './ring.ts';

const WRITE_MS = 200;
/** In a flood, each write replaces the one before. Writing only every tenth time spares the CPU and SD cards. */
const FLOOD_TURNS = 10;

export type RingStoreOptions = {
  /** Holds one subfolder per app. */
  readonly dir: string;
  readonly self: PeerId;
  readonly log: Logger;
  /** Wall-clock ms. */
  readonly now: () => number;
  /** See `RingOwner`. */
  readonly onEvicted?: (app: AppId, page: LogPage) => void;
};

type Kept = { readonly ring: LogRing; readonly file: RingFile };

/** Keeps the rings of all apps in memory and writes them to disk after a short delay. */
export class RingStore implements AsyncDisposable {
  /** Identifies this run of the agent. Sequence numbers are comparable only within one run. */
  readonly boot: number;
  readonly #options: RingStoreOptions;
  readonly #apps = new Map<AppId, Kept>();
  /** Apps whose last write failed. */
  readonly #failing = new Set<AppId>();
  #timer: NodeJS.Timeout | null = null;
  #turn = 0;
  readonly #inTurn = oneAtATime();

  private constructor(options: RingStoreOptions, boot: number) {
    this.#options = options;
    this.boot = boot;
  }

  /** Loads the stored rings. */
  static async open(options: RingStoreOptions): Promise<RingStore> {
    const { dir, self, log } = options;
    await mkdir(dir, { recursive: true, mode: 0o700 });
    const loaded: { app: AppId; file: RingFile; lines: readonly LogLine[] }[] = [];
    for (const app of (await readdir(dir)).filter(isAppId)) {
      const file = new RingFile(join(dir, app));
      const { lines, corrupt } = await file.load(app, self);
      if (corrupt > 0) log.warn({ app, corrupt }, 'skipped log lines that could not be read');
      loaded.push({ app, file, lines });
    }
    // The boot id must increase even if the clock was set back.
    const lastMs = loaded.map(({ lines }) => Math.floor((lines.at(-1)?.timeUs ?? 0) / 1_000) + 1);
    const store = new RingStore(options, Math.max(Math.floor(options.now()), ...lastMs));
    for (const { app, file, lines } of loaded)
      store.#apps.set(app, { ring: store.#newRing(app, lines), file });
    return store;
  }

  ring(app: AppId): LogRing | null {
    return this.#apps.get(app)?.ring ?? null;
  }

  /** Stores a line under the next sequence number. */
  append(line: NewLine & { readonly app: AppId }): void {
    const kept = this.#apps.get(line.app) ?? this.#create(line.app);
    kept?.ring.push(line);
    kept?.file.add(line);
    this.#writeSoon();
  }

  skip(app: AppId, count: number): void {
    (this.#apps.get(app) ?? this.#create(app))?.ring.skip(count);
  }

  /** The lines are out of reach at once. If their files cannot be deleted, it throws, and a repeat tries again. */
  async remove(app: AppId): Promise<void> {
    if (!isAppId(app)) return;
    this.#apps.delete(app);
    await this.#inTurn(() => new RingFile(join(this.#options.dir, app)).remove());
    this.#failing.delete(app);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#writeAll(true);
  }

  #create(app: AppId): Kept | null {
    if (!isAppId(app)) {
      this.#options.log.warn({ app }, 'dropped log line with an invalid app id');
      return null;
    }
    const kept = { ring: this.#newRing(app, []), file: new RingFile(join(this.#options.dir, app)) };
    this.#apps.set(app, kept);
    return kept;
  }

  #newRing(app: AppId, lines: readonly LogLine[]): LogRing {
    const { self: peer, onEvicted } = this.#options;
    return new LogRing({ app, peer, boot: this.boot, onEvicted: (page) => onEvicted?.(app, page) }, lines);
  }

  #writeSoon(): void {
    this.#timer ??= setTimeout(() => void this.#writeAll(++this.#turn % FLOOD_TURNS === 0), WRITE_MS).unref();
  }

  #writeAll(includesFloods: boolean): Promise<void> {
    this.#timer = null;
    return this.#inTurn(async () => {
      for (const [app, { ring, file }] of this.#apps) {
        if (!includesFloods && file.hasRouterFlood) this.#writeSoon();
        else if (file.isDirty) await this.#write(app, { ring, file });
      }
    });
  }

  /**
   * Logs are best effort: a full disk only means that lines are missing after a restart. Warns once per series of
   * failures, because writes are attempted several times a second.
   */
  async #write(app: AppId, { ring, file }: Kept): Promise<void> {
    try {
      await file.flush(ring);
      this.#failing.delete(app);
    } catch (err) {
      if (!this.#failing.has(app)) this.#options.log.warn({ app, err }, 'cannot write log lines');
      this.#failing.add(app);
    }
  }
}
