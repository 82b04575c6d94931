import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { replaceFile } from '../../../outside/replace.ts';

/** A write wakes a sleeping disk. The first intervals are shorter, for hosts that are switched off every night. */
const SAVE_EVERY_MS_MAX = 24 * 3_600_000;

const stored = z.array(z.tuple([z.string(), z.number()]));

/** Counts for how long agents have run since each folder, or other named thing, appeared. A wrong date or a lost file can only make it younger. */
export class FolderAges {
  readonly #path: string;
  #last: { readonly at: number; readonly ages: ReadonlyMap<string, number> } | null = null;
  #ranMs = 0;
  #saveAtMs = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** @param now monotonic ms */
  async advance(names: readonly string[], now: number): Promise<ReadonlyMap<string, number>> {
    const last = this.#last ?? { at: now, ages: await this.#read() };
    const passedMs = Math.round(now - last.at);
    const ages = new Map(names.map((name) => [name, (last.ages.get(name) ?? -passedMs) + passedMs]));
    this.#last = { at: now, ages };
    this.#ranMs += passedMs;
    const hasChanged = new Set(names).symmetricDifference(last.ages).size > 0;
    const isDue = passedMs > 0 && ages.size > 0 && this.#ranMs >= this.#saveAtMs;
    if (!hasChanged && !isDue) return ages;
    this.#saveAtMs = this.#ranMs + Math.min(this.#ranMs, SAVE_EVERY_MS_MAX);
    // A full disk must still empty its trash.
    await replaceFile(this.#path, JSON.stringify([...ages])).catch(() => undefined);
    return ages;
  }

  async #read(): Promise<ReadonlyMap<string, number>> {
    try {
      return new Map(stored.parse(JSON.parse(await readFile(this.#path, 'utf8'))));
    } catch {
      return new Map();
    }
  }
}
