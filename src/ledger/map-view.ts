/** A read-only map that needs only `size`, `get` and `entries`. No value may be undefined. */
export abstract class MapView<K, V> implements ReadonlyMap<K, V> {
  abstract get size(): number;
  abstract get(key: K): V | undefined;
  abstract entries(): Generator<[K, V], undefined>;

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  *keys(): Generator<K, undefined> {
    for (const [key] of this.entries()) yield key;
  }

  *values(): Generator<V, undefined> {
    for (const [, value] of this.entries()) yield value;
  }

  [Symbol.iterator](): Generator<[K, V], undefined> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this.entries()) visit(value, key, this);
  }
}

/** Converts the values of another map as they are read. */
export class ConvertedMap<K, From, To> extends MapView<K, To> {
  readonly #source: ReadonlyMap<K, From>;
  readonly #convert: (value: From) => To;

  constructor(source: ReadonlyMap<K, From>, convert: (value: From) => To) {
    super();
    this.#source = source;
    this.#convert = convert;
  }

  get size(): number {
    return this.#source.size;
  }

  get(key: K): To | undefined {
    const value = this.#source.get(key);
    return value === undefined ? undefined : this.#convert(value);
  }

  *entries(): Generator<[K, To], undefined> {
    for (const [key, value] of this.#source) yield [key, this.#convert(value)];
  }
}

/** Loads another map for each use, and never holds it. */
export class LazyMap<K, V> extends MapView<K, V> {
  readonly #load: () => ReadonlyMap<K, V> | undefined;

  constructor(load: () => ReadonlyMap<K, V> | undefined) {
    super();
    this.#load = load;
  }

  get size(): number {
    return this.#load()?.size ?? 0;
  }

  get(key: K): V | undefined {
    return this.#load()?.get(key);
  }

  *entries(): Generator<[K, V], undefined> {
    yield* this.#load() ?? [];
  }
}
