import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { replaceFile } from '../../outside/replace.ts';

const stored = z.array(z.tuple([z.string(), z.number()]));

/** Counts for how long agents have run since each folder appeared. A wrong date or a lost file can only make it younger. */
export class FolderAges {
  readonly #path: string;
  #last: { readonly at: number; readonly ages: ReadonlyMap<string, number> } | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  /** @param now monotonic ms */
  async advance(names: readonly string[], now: number): Promise<ReadonlyMap<string, number>> {
    const last = this.#last ?? { at: now, ages: await this.#read() };
    const passedMs = Math.round(now - last.at);
    const ages = new Map(names.map((name) => [name, (last.ages.get(name) ?? -passedMs) + passedMs]));
    this.#last = { at: now, ages };
    // A full disk must still empty its trash.
    if (ages.size + last.ages.size > 0)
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
