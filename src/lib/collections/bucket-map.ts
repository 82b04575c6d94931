import { MapView } from '../../ledger/map-view.ts';

/** Also the size up to which a plain `Map` is as cheap to copy. */
const BUCKETS = 256;

/**
 * An immutable map for many keys that come and go, such as hostnames. A change copies one bucket and the list of
 * buckets. Iterates in no useful order. Make one with `withEntries`.
 */
export class BucketMap<V> extends MapView<string, V> {
  /** A bucket keeps its identity while none of its entries changes. */
  readonly buckets: readonly ReadonlyMap<string, V>[];
  readonly #size: number;

  constructor(buckets: readonly ReadonlyMap<string, V>[], size: number) {
    super();
    this.buckets = buckets;
    this.#size = size;
  }

  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    return this.buckets[bucketOf(key)]?.get(key);
  }

  *entries(): Generator<[string, V], undefined> {
    for (const bucket of this.buckets) yield* bucket;
  }
}

/** A copy with these changes, in which `undefined` removes a key. A small map stays a plain `Map`. */
export function withEntries<V>(
  map: ReadonlyMap<string, V>,
  changes: Iterable<readonly [string, V | undefined]>,
): ReadonlyMap<string, V> {
  if (map instanceof BucketMap) return withChanges(map as BucketMap<V>, changes);
  const copy = new Map(map);
  for (const [key, value] of changes) write(copy, key, value);
  if (copy.size <= BUCKETS) return copy;
  return withChanges(
    new BucketMap(
      Array.from({ length: BUCKETS }, () => new Map<string, V>()),
      0,
    ),
    copy,
  );
}

/** The keys whose values differ by `===`. Shared buckets are not read. */
export function changedKeys<V>(
  before: ReadonlyMap<string, V>,
  after: ReadonlyMap<string, V>,
): readonly string[] {
  if (before === after) return [];
  if (before instanceof BucketMap && after instanceof BucketMap)
    return after.buckets.flatMap((bucket, at) => changedKeys(before.buckets[at] ?? new Map(), bucket));
  const keys: string[] = [];
  for (const [key, value] of after) if (before.get(key) !== value) keys.push(key);
  for (const key of before.keys()) if (!after.has(key)) keys.push(key);
  return keys;
}

/** The parts of a map that keep their identity, for use with `remembered`. */
export function bucketsOf<V>(map: ReadonlyMap<string, V>): readonly ReadonlyMap<string, V>[] {
  return map instanceof BucketMap ? (map as BucketMap<V>).buckets : [map];
}

function withChanges<V>(
  map: BucketMap<V>,
  changes: Iterable<readonly [string, V | undefined]>,
): BucketMap<V> {
  const buckets = map.buckets.slice() as Map<string, V>[];
  let { size } = map;
  for (const [key, value] of changes) {
    const at = bucketOf(key);
    if (buckets[at] === map.buckets[at]) buckets[at] = new Map(buckets[at]);
    const bucket = buckets[at] as Map<string, V>;
    size -= bucket.size;
    write(bucket, key, value);
    size += bucket.size;
  }
  return new BucketMap(buckets, size);
}

function write<V>(map: Map<string, V>, key: string, value: V | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}

/** The high bits of FNV-1a. */
function bucketOf(key: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01_00_01_93);
  return Math.floor(((hash >>> 0) / 2 ** 32) * BUCKETS);
}
