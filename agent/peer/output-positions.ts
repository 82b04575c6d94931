import type { Logger } from 'pino';
import { replaceFile } from '../../outside/replace.ts';
import type { DynoId } from '../../src/ids.ts';
import { textOrEmpty } from '../lib/files/text-or-empty.ts';
import { jsonOrNull } from '../../src/lib/text/json-or-null.ts';

/** Longer than logs take to reach the disk, so that a position is never saved before its line. */
const SAVE_AFTER_MS = 500;

/**
 * Tracks how far each dyno's output has been read. After a crash, the agent resumes from the saved positions. No line
 * is lost, but lines from the last second may be repeated.
 */
export class OutputPositions implements AsyncDisposable {
  readonly #path: string;
  readonly #log: Logger;
  readonly #seqs: Map<DynoId, number>;
  #timer: NodeJS.Timeout | null = null;
  /** A position has advanced since the pending save took its snapshot. */
  #hasMore = false;
  #saved: Promise<void> = Promise.resolve();

  constructor(path: string, log: Logger) {
    this.#path = path;
    this.#log = log;
    // If the file is missing or damaged, the ring buffers are read from the beginning.
    this.#seqs = new Map(Object.entries(jsonOrNull(textOrEmpty(path)) ?? {}) as [DynoId, number][]);
  }

  last(dyno: DynoId): number {
    return this.#seqs.get(dyno) ?? -1;
  }

  /** @returns how many lines the runtime dropped before this one */
  advance(dyno: DynoId, seq: number): number {
    const missed = Math.max(0, seq - (this.#seqs.get(dyno) ?? 0) - 1);
    this.#seqs.set(dyno, seq);
    if (this.#timer === null) this.#saveLater();
    else this.#hasMore = true;
    return missed;
  }

  forget(dyno: DynoId): void {
    this.#seqs.delete(dyno);
  }

  /** Takes a snapshot of the positions now and saves it after the delay. */
  #saveLater(): void {
    const seqs = Object.fromEntries(this.#seqs);
    this.#hasMore = false;
    this.#timer = setTimeout(() => {
      this.#saved = this.#save(seqs).then(() => {
        this.#timer = null;
        if (this.#hasMore) this.#saveLater();
      });
    }, SAVE_AFTER_MS);
  }

  async #save(seqs: Record<string, number>): Promise<void> {
    try {
      await replaceFile(this.#path, JSON.stringify(seqs), { isExpendable: true });
    } catch (err) {
      this.#log.warn({ err }, 'failed to save output positions');
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#saved;
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    await this.#save(Object.fromEntries(this.#seqs));
  }
}
