import { z } from 'zod';
import { replaceFileSync } from '../../../outside/replace.ts';
import type { CustomPage } from '../../../src/network/routing/custom-pages.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';

/** Even with every byte escaped, all pages fit in one message to the router. */
const ALL_BYTES_MAX = 8 * 1024 * 1024;
const stored = z.array(z.tuple([z.string(), z.object({ type: z.string(), body: z.string() })]));

/** The last good copy of each page. It outlives the agent, because pages matter most when their server is down too. */
export class PageCache {
  readonly #path: string;
  readonly #pages: Map<string, CustomPage>;
  #isSaved = true;

  constructor(path: string) {
    this.#path = path;
    try {
      this.#pages = new Map(stored.parse(JSON.parse(readSecretFile(path) ?? '[]')));
    } catch {
      this.#pages = new Map(); // The pages of a damaged file are fetched again.
    }
  }

  get(key: string): CustomPage | undefined {
    return this.#pages.get(key);
  }

  /** Returns whether the page changed. Throws if there is no room. */
  set(key: string, page: CustomPage): boolean {
    const before = this.#pages.get(key);
    if (before?.body === page.body && before.type === page.type) return false;
    const others =
      this.#pages.values().reduce((sum, { body }) => sum + body.length, 0) - (before?.body.length ?? 0);
    if (others + page.body.length > ALL_BYTES_MAX)
      throw new Error(`The pages of all apps would exceed ${ALL_BYTES_MAX / 1024 / 1024} MiB`);
    this.#pages.set(key, page);
    this.#isSaved = false;
    return true;
  }

  keepOnly(wanted: ReadonlyMap<string, unknown>): void {
    for (const key of this.#pages.keys()) {
      if (wanted.has(key)) continue;
      this.#pages.delete(key);
      this.#isSaved = false;
    }
  }

  save(): void {
    if (!this.#isSaved) replaceFileSync(this.#path, JSON.stringify([...this.#pages]));
    this.#isSaved = true;
  }
}
