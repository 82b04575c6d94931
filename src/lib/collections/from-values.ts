/*
 * Results that are derived from every value of a large map, such as all apps or all local dynos. After a change to a
 * `ChunkedMap`, only the changed chunks are read again. Each function given here must depend on its argument alone.
 */

import { ChunkedMap } from './chunked-map.ts';
import { remembered } from './remembered.ts';

/** Like `remembered`. Of any other kind of map, the result is made again each time. */
export function fromMap<V, To extends object>(
  make: (map: ReadonlyMap<unknown, V>) => To,
): (map: ReadonlyMap<unknown, V>) => To {
  return (map) => ChunkedMap.from(map).derived(make);
}

/** One result per chunk of values, in order. */
export function fromChunks<V, To extends object>(
  make: (values: readonly V[]) => To,
): (map: ReadonlyMap<unknown, V>) => readonly To[] {
  const ofChunk = remembered(make);
  return (map) => ChunkedMap.from(map).chunks.map(ofChunk);
}

/** Like `flatMap` over the values. */
export function fromValues<V, To>(
  make: (value: V) => readonly To[],
): (map: ReadonlyMap<unknown, V>) => readonly To[] {
  const lists = fromChunks((values: readonly V[]) => joined(values.map(make)));
  return fromMap((map) => joined(lists(map)));
}

/** Like `filter` over the values. */
export function valuesWhere<V>(holds: (value: V) => boolean): (map: ReadonlyMap<unknown, V>) => readonly V[] {
  const lists = fromChunks((values: readonly V[]) => values.filter(holds));
  return fromMap((map) => joined(lists(map)));
}

/** `concat` is many times faster than `flat`. */
export function joined<T>(lists: readonly (readonly T[])[]): readonly T[] {
  return ([] as T[]).concat(...lists.filter((list) => list.length > 0));
}
