const CHUNK = 32;

/**
 * An immutable map for keys that rarely change and values that often do, such as one record per peer. Replacing a value
 * copies one chunk and the list of chunks. Adding or removing a key also copies the keys. Iterates in insertion order.
 */
export class ChunkedMap<K, V> implements ReadonlyMap<K, V> {
  // Not `#private`, so that deep comparisons see the contents.
  private readonly positions: ReadonlyMap<K, number>;
  /** The values. A chunk keeps its identity while none of its values changes. */
  readonly chunks: readonly (readonly V[])[];
  #derived: Map<unknown, unknown> | null = null;

  private constructor(positions: ReadonlyMap<K, number>, chunks: readonly (readonly V[])[]) {
    this.positions = positions;
    this.chunks = chunks;
  }

  static from<K, V>(entries: Iterable<readonly [K, V]> = []): ChunkedMap<K, V> {
    if (entries instanceof ChunkedMap) return entries as ChunkedMap<K, V>;
    const positions = new Map<K, number>();
    const chunks: V[][] = [];
    for (const [key, value] of entries) {
      const at = positions.get(key) ?? positions.size;
      positions.set(key, at);
      (chunks[Math.floor(at / CHUNK)] ??= [])[at % CHUNK] = value;
    }
    return new ChunkedMap(positions, chunks);
  }

  get size(): number {
    return this.positions.size;
  }

  has(key: K): boolean {
    return this.positions.has(key);
  }

  get(key: K): V | undefined {
    const at = this.positions.get(key);
    return at === undefined ? undefined : this.chunks[Math.floor(at / CHUNK)]?.[at % CHUNK];
  }

  /** A number that rises in the order of iteration; -1 if the key is absent. */
  indexOf(key: K): number {
    return this.positions.get(key) ?? -1;
  }

  with(key: K, value: V): ChunkedMap<K, V> {
    return this.withAll([[key, value]]);
  }

  withAll(entries: Iterable<readonly [K, V]>): ChunkedMap<K, V> {
    let grown: Map<K, number> | undefined;
    const chunks = this.chunks.slice() as V[][];
    for (const [key, value] of entries) {
      let at = (grown ?? this.positions).get(key);
      if (at === undefined) {
        at = (chunks.length - 1) * CHUNK + (chunks.at(-1)?.length ?? CHUNK);
        (grown ??= new Map(this.positions)).set(key, at);
      }
      const i = Math.floor(at / CHUNK);
      if (chunks[i] === this.chunks[i]) chunks[i] = chunks[i]?.slice() ?? [];
      (chunks[i] as V[])[at % CHUNK] = value;
    }
    return new ChunkedMap(grown ?? this.positions, chunks);
  }

  without(key: K): ChunkedMap<K, V> {
    const at = this.positions.get(key);
    if (at === undefined) return this;
    // Removals leave short chunks behind.
    if (this.chunks.length > 2 * Math.ceil(this.size / CHUNK))
      return ChunkedMap.from([...this].filter(([other]) => other !== key));
    const i = Math.floor(at / CHUNK);
    const positions = new Map(this.positions);
    positions.delete(key);
    this.positions.forEach((place, other) => {
      if (place > at && place < (i + 1) * CHUNK) positions.set(other, place - 1);
    });
    return new ChunkedMap(positions, this.chunks.with(i, this.chunks[i]?.toSpliced(at % CHUNK, 1) ?? []));
  }

  /** Pairs of old and new values that differ, found without reading shared chunks. Null if the keys may have changed. */
  changesSince(before: ReadonlyMap<K, V>): readonly (readonly [V, V])[] | null {
    if (!(before instanceof ChunkedMap) || before.positions !== this.positions) return null;
    const changes: [V, V][] = [];
    this.chunks.forEach((chunk, i) => {
      const old = before.chunks[i] as readonly V[];
      if (chunk === old) return;
      for (let j = 0; j < chunk.length; j += 1)
        if (chunk[j] !== old[j]) changes.push([old[j] as V, chunk[j] as V]);
    });
    return changes;
  }

  /** Caches a pure function of this map. A `WeakMap` would make each short-lived result survive a garbage collection. */
  derived<To extends object>(make: (map: ChunkedMap<K, V>) => To): To {
    this.#derived ??= new Map();
    if (!this.#derived.has(make)) this.#derived.set(make, make(this));
    return this.#derived.get(make) as To;
  }

  keys(): MapIterator<K> {
    return this.positions.keys();
  }

  values(): MapIterator<V> {
    return this.#list().values();
  }

  entries(): MapIterator<[K, V]> {
    const values = this.#list();
    return [...this.positions.keys()].map((key, at): [K, V] => [key, values[at] as V]).values();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  /** `concat` is many times faster than `flat`. */
  #list(): V[] {
    return ([] as V[]).concat(...this.chunks);
  }
}
