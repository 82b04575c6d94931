import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import { PlatformError } from '../../../../src/errors.ts';
import {
  isExpired,
  type Limits,
  needsBase,
  pruned,
  recordedTime,
  shortcoming,
} from '../../../../src/data/wal-history/retention.ts';
import type { Catalogue, Span } from '../../../../src/data/wal-history/span-types.ts';
import { SEGMENT_BYTES } from '../../../../src/data/wal-history/wal.ts';
import type { AppId } from '../../../../src/ids.ts';
import type { WalSource } from '../../../../src/interfaces/history.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { backupDeadline } from '../parts.ts';
import { type HistoryParts, openPrimary } from './history-parts.ts';
import { beginSpan, extendSpan, removeSpan, removeUnfinished } from './span-files.ts';
import type { StoreFiles } from './store-files.ts';

export type Round = { readonly problem: string | null; readonly isBusy: boolean };

const CATALOGUE = 'catalogue.json';
const USUAL_COMPRESSION = { storedBaseBytes: 1, baseBytes: 4 };
const EMPTY: Catalogue = { spans: [], trash: [], nextSerial: 1, cutAt: null };
/** While the server is idle, only the end of the period changes. After a restart, the next round finds that again. */
const IDLE_SAVE_MS = 3_600_000;
/** A base backup that keeps failing near its end would otherwise load both hosts all day. */
const BASE_RETRY: BackOff = { firstMs: 4_000, maxMs: 1_800_000 };

export async function readCatalogue(files: StoreFiles): Promise<Catalogue> {
  try {
    await files.prepare();
    return (await json(files.read(CATALOGUE))) as Catalogue;
  } catch (error) {
    if (error instanceof PlatformError && error.code === 'not_found') return EMPTY;
    throw error;
  }
}

/** Writes one store. Files are written before the catalogue names them, and deleted after it has given them up. */
export class StoreKeeper {
  readonly #parts: HistoryParts;
  readonly #server: AppId;
  readonly #files: () => StoreFiles;
  readonly #expiryTime: () => number;
  /** Tasks take turns. A base backup takes long, so WAL for a rollback is copied beside it, between changes. */
  readonly #tasks = new Semaphore(1);
  readonly #changes = new Semaphore(1);
  #catalogue: Catalogue | null = null;
  #savedAt = -Infinity;
  #failure: { readonly error: unknown; readonly count: number; readonly until: number } | null = null;

  constructor(parts: HistoryParts, server: AppId, files: () => StoreFiles, expiryTime: () => number) {
    this.#expiryTime = expiryTime;
    this.#parts = parts;
    this.#server = server;
    this.#files = files;
  }

  async catalogue(): Promise<Catalogue> {
    return this.#catalogue ?? this.#change((same) => same);
  }

  /** Copies the newest WAL, takes a base backup if one is due, and deletes what has expired. */
  round(limits: Limits): Promise<Round> {
    return this.#tasks.run(this.#parts.closing, async () => {
      const before = (await this.#prune(limits)).spans.at(-1);
      const isBusy = await this.#connected(async (source) => {
        await source.keep(0);
        const span = (await this.#extend(source)).spans.at(-1);
        const head = await source.head();
        if (span?.ending === null) await source.keep(span.end);
        if (span === undefined || needsBase(span, head, limits)) await this.#begin(source);
        return before !== undefined && head.position - before.end > SEGMENT_BYTES;
      });
      return { problem: shortcoming(await this.#prune(limits), limits, Date.now()), isBusy };
    });
  }

  async catchUp(): Promise<void> {
    await this.#connected((source) => this.#extend(source));
  }

  /**
   * Tends a store that another has replaced.
   * @param limits null deletes everything
   * @returns whether the store is gone
   */
  retire(limits: Limits | null): Promise<boolean> {
    return this.#tasks.run(this.#parts.closing, async () => {
      if (limits === null || (await this.#mayEnd(limits)))
        await this.#changeLast((span) => ({ ...span, ending: span.ending ?? 'moved' }));
      const { spans, nextSerial } = await this.#prune(limits ?? { days: -Infinity, budgetBytes: 0 }, true);
      if (spans.length > 0) return false;
      const files = this.#files();
      await removeUnfinished(files, nextSerial);
      await files.remove(CATALOGUE);
      await files.removeFolder();
      this.#catalogue = null;
      return true;
    });
  }

  /**
   * The last WAL must reach into the new store's first span, so that the move leaves no gap. The server may be
   * restarting, so after a failure the span stays open for the next round, until it expires.
   */
  async #mayEnd(limits: Limits): Promise<boolean> {
    const last = (await this.catalogue()).spans.at(-1);
    if (last?.ending !== null) return true;
    try {
      await this.catchUp();
      return true;
    } catch (err) {
      this.#parts.log.debug({ app: this.#server, err }, 'failed to complete former history');
      return isExpired(last, limits, this.#expiryTime());
    }
  }

  async #begin(source: WalSource): Promise<void> {
    if (this.#failure !== null && performance.now() < this.#failure.until) throw this.#failure.error;
    const { nextSerial: serial, spans } = await this.catalogue();
    const release = openPrimary(this.#parts, this.#server)?.release ?? null;
    try {
      const { storedBaseBytes, baseBytes } = spans.at(-1) ?? USUAL_COMPRESSION;
      await this.#files().mustFit(Math.ceil(((await source.sizeMiB()) * storedBaseBytes) / baseBytes));
      await removeUnfinished(this.#files(), serial);
      const span = await beginSpan(this.#files(), source, { serial, release }, () => this.#extend(source));
      // The previous span covers the time that the base backup took.
      await this.#extend(source);
      await this.#change((old) => ({ ...old, spans: [...old.spans, span], nextSerial: serial + 1 }));
      this.#failure = null;
    } catch (error) {
      const count = (this.#failure?.count ?? 0) + 1;
      this.#failure = {
        error,
        count,
        until: performance.now() + backOffMs(BASE_RETRY, count, Math.random()),
      };
      throw error;
    }
  }

  #extend(source: WalSource): Promise<Catalogue> {
    return this.#changeLast((span) => extendSpan(this.#files(), source, span));
  }

  async #prune(limits: Limits, isRetired: boolean = false): Promise<Catalogue> {
    const { trash } = await this.#change((old) =>
      pruned(old, limits, Math.min(this.#expiryTime(), isRetired ? Infinity : recordedTime(old.spans))),
    );
    for (const span of trash) await removeSpan(this.#files(), span);
    return this.#change((old) => ({ ...old, trash: [] }));
  }

  #connected<T>(work: (source: WalSource) => Promise<T>): Promise<T> {
    return this.#parts.engine.connect(this.#server, backupDeadline(this.#parts), work);
  }

  #changeLast(change: (span: Span) => Span | Promise<Span>): Promise<Catalogue> {
    return this.#change(async (old) => {
      const last = old.spans.at(-1);
      return last === undefined
        ? old
        : { ...old, spans: old.spans.with(old.spans.length - 1, await change(last)) };
    });
  }

  #change(change: (old: Catalogue) => Catalogue | Promise<Catalogue>): Promise<Catalogue> {
    return this.#changes.run(this.#parts.closing, async () => {
      try {
        const old = this.#catalogue ?? (await readCatalogue(this.#files()));
        const next = await change(old);
        const isRecent = performance.now() - this.#savedAt < IDLE_SAVE_MS;
        if (!(isRecent ? isDeepStrictEqual(timeless(old), timeless(next)) : isDeepStrictEqual(old, next))) {
          await this.#files().write(CATALOGUE, Readable.from([Buffer.from(JSON.stringify(next))]), true);
          this.#savedAt = performance.now();
        }
        this.#catalogue = next;
        return next;
      } catch (error) {
        // A write that failed may have taken effect, and a disk that returns may be another one.
        this.#catalogue = null;
        throw error;
      }
    });
  }
}

function timeless(catalogue: Catalogue): Catalogue {
  return { ...catalogue, spans: catalogue.spans.map((span) => ({ ...span, to: 0 })) };
}
