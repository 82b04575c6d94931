import { MapView } from '../map-view.ts';

/** Enough for an app's current release, its heads and its canary, which every step may read. */
const CACHED_MAX = 4;

/** The maps that can be iterated. All others are only indexes, and save the space for the links. */
const LISTED: ReadonlySet<string> = new Set([
  'releases',
  'builds',
  'requests',
  'byOp',
  'uploads',
  'importedReleases',
]);

export type Key = string | number;
/** `last` is the newest key of a listed map. Each entry names the one before it. */
export type MapHead = { readonly field: string; readonly size: number; readonly last: Key | null };
type Entry = readonly [value: unknown, previous: Key | null];

export type Values = {
  find(key: string): unknown;
  read(key: string): unknown;
  write(key: string, value: unknown): void;
};

/** The base of a `LayeredMap`, with one record per entry. */
export class SavedMap extends MapView<Key, unknown> {
  readonly head: MapHead;
  readonly #values: Values;
  /** Least recently used first. Most maps are never read. */
  #cached: Map<Key, unknown> | undefined;

  constructor(values: Values, head: MapHead) {
    super();
    this.#values = values;
    this.head = head;
  }

  get size(): number {
    return this.head.size;
  }

  get(key: Key): unknown {
    const value = this.#cached?.get(key) ?? this.#find(key)?.[0];
    // The whole state of an ended app must not stay in memory.
    if (value === undefined || this.head.field === 'whole') return value;
    this.#cached ??= new Map();
    this.#cached.delete(key);
    this.#cached.set(key, value);
    if (this.#cached.size > CACHED_MAX) this.#cached.delete(this.#cached.keys().next().value as Key);
    return value;
  }

  *entries(): Generator<[Key, unknown], undefined> {
    if (!LISTED.has(this.head.field)) throw new Error(`The saved map "${this.head.field}" cannot be listed`);
    const entries: [Key, unknown][] = [];
    for (let key = this.head.last; key !== null;) {
      const [value, previous] = this.#values.read(this.#recordOf(key)) as Entry;
      entries.push([key, value]);
      key = previous;
    }
    yield* entries.reverse();
  }

  /** Writes the changes and returns the next version, which has `size` entries. */
  with(changes: ReadonlyMap<Key, unknown>, size: number): SavedMap {
    if (changes.size === 0) return this;
    const { field } = this.head;
    const isListed = LISTED.has(field);
    const isAllNew = this.size + changes.size === size;
    let { last } = this.head;
    for (const [key, value] of changes) {
      const held = isListed && !isAllNew ? this.#find(key) : undefined;
      // The store has the known ops already, so only their ids are saved.
      this.#values.write(this.#recordOf(key), [
        field === 'known' ? null : value,
        held === undefined ? last : held[1],
      ]);
      if (isListed && held === undefined) last = key;
    }
    return new SavedMap(this.#values, { field, size, last });
  }

  #find(key: Key): Entry | undefined {
    return this.size === 0 ? undefined : (this.#values.find(this.#recordOf(key)) as Entry | undefined);
  }

  #recordOf(key: Key): string {
    return `${key}/${this.head.field}`;
  }
}
