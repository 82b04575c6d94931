import { isoTime } from '../../lib/text/iso-time.ts';
import type { FileEntryResource, FolderResource } from './file-types.ts';
import { folded } from './name-matcher.ts';
import { encodeRaw, shownOf } from './raw-path.ts';

export const PAGE_ENTRIES = 200;

/** All three are raw. See raw-path.ts. */
export type FolderQuery = { readonly path: string; readonly after: string; readonly search: string };

export type RawEntry = {
  readonly name: string;
  readonly type: FileEntryResource['type'];
  readonly bytes?: number | undefined;
  readonly modifiedAt?: number | undefined;
};

/** Picks one sorted page from entries that arrive in any order. Its memory does not grow with the folder. */
export class FolderPage {
  readonly #after: string;
  readonly #search: string;
  #best: RawEntry[] = [];
  #last: string | null = null;
  #total = 0;

  constructor({ after, search }: Omit<FolderQuery, 'path'>) {
    this.#after = after;
    this.#search = folded(search);
  }

  add(entry: RawEntry): void {
    if (this.#search !== '' && !folded(entry.name).includes(this.#search)) return;
    this.#total += 1;
    const key = keyOf(entry);
    if (key <= this.#after || (this.#last !== null && key > this.#last)) return;
    if (this.#best.push(entry) === 2 * PAGE_ENTRIES) this.entries();
  }

  entries(): readonly RawEntry[] {
    const cut = this.#best.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)).splice(PAGE_ENTRIES);
    const last = this.#best.at(-1);
    if (cut.length > 0 && last !== undefined) this.#last = keyOf(last);
    return this.#best;
  }

  /** @param entries those of the page, with details that were too costly to read for all */
  resource(entries: readonly RawEntry[] = this.entries()): FolderResource {
    return {
      entries: entries.map(entryResource),
      total: this.#total,
      next: this.#last && encodeRaw(this.#last),
    };
  }
}

function keyOf({ type, name }: RawEntry): string {
  return (type === 'folder' ? '0' : '1') + name;
}

export function entryResource({ name, type, bytes, modifiedAt = NaN }: RawEntry): FileEntryResource {
  // An app can give a file any time.
  const year = new Date(modifiedAt).getUTCFullYear();
  return {
    name: shownOf(name),
    id: encodeRaw(name),
    type,
    bytes: type === 'file' ? (bytes ?? null) : null,
    modified_at: year > 0 && year < 10_000 ? isoTime(modifiedAt) : null,
  };
}
