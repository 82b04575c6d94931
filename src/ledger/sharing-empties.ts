import { LayeredMap } from './layered-map.ts';
import { MapView } from './map-view.ts';

const EMPTY = { list: [], map: new Map(), set: new Set(), layered: LayeredMap.empty() } as const;

/** An equal value that shares its empty collections, each of which takes up to 200 bytes. Nobody may change them. */
export function sharingEmpties<T>(value: T): T {
  return (typeof value === 'object' && value !== null ? shared(value) : value) as T;
}

/** Returns the value itself if nothing in it changes, because others may hold it too. */
function shared(value: object): object {
  if (value instanceof LayeredMap) return value.size === 0 ? EMPTY.layered : value;
  if (value instanceof Set) return value.size === 0 ? EMPTY.set : value;
  if ((value instanceof Map || value instanceof MapView) && value.size === 0) return EMPTY.map;
  if (Array.isArray(value) && value.length === 0) return EMPTY.list;
  if (value instanceof Map) {
    const changes = changesIn<unknown>([...value]);
    return changes.length === 0 ? value : new Map([...value, ...changes]);
  }
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  const changes = changesIn(Object.entries(value));
  if (changes.length === 0) return value;
  return Object.assign(Array.isArray(value) ? value.slice() : { ...value }, Object.fromEntries(changes));
}

function changesIn<Key>(entries: readonly (readonly [Key, unknown])[]): readonly (readonly [Key, unknown])[] {
  return entries
    .map(([key, each]) => [key, sharingEmpties(each)] as const)
    .filter(([, each], at) => each !== entries[at]?.[1]);
}
