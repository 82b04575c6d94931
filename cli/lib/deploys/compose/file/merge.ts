import type { Layer } from './layers.ts';
import { isList, isMap, mapValues, type Tree, type TreeMap } from './tree.ts';

const REPLACED = ['command', 'entrypoint', 'test'];
/** Maps in which a key without a value has a meaning. */
const PAIRS = ['environment', 'args', 'labels'];
const KEYED_BY_TARGET = ['volumes', 'devices', 'secrets', 'configs'];

/** Counts work against the project's `Budget`. */
export type Spend = (values: number, chars?: number) => void;

/** Applies a later file, or a service that extends another. Both must be in the long syntax. */
export function mergeLayer(base: TreeMap, { tree, cleared }: Layer, spend: Spend): TreeMap {
  return mergeMaps(without(base, cleared, spend), tree, spend);
}

function without(map: TreeMap, paths: Layer['cleared'], spend: Spend): TreeMap {
  if (paths.length === 0) return map;
  const byKey = Map.groupBy(paths, ([first]) => first);
  spend(Object.keys(map).length);
  return Object.fromEntries(
    Object.entries(map).flatMap(([key, value]) => {
      const below = byKey.get(key)?.map((path) => path.slice(1)) ?? [];
      if (below.some(({ length }) => length === 0)) return [];
      return [[key, isMap(value) ? without(value, below, spend) : value]];
    }),
  );
}

function mergeMaps(base: TreeMap, later: TreeMap, spend: Spend, parent = ''): TreeMap {
  spend(Object.keys(base).length);
  return { ...base, ...mapValues(later, (value, key) => merge(base[key], value, key, parent, spend)) };
}

function merge(base: Tree | undefined, later: Tree, key: string, parent: string, spend: Spend): Tree {
  if (isMap(base) && isMap(later)) {
    if (!PAIRS.includes(key) || parent === 'services') return mergeMaps(base, later, spend, key);
    spend(Object.keys(base).length);
    return { ...base, ...later };
  }
  if (REPLACED.includes(key) && parent !== 'services') return later;
  if (later === null) return base ?? null;
  if (!isList(base) || !isList(later)) return later;
  const identity = (item: Tree): string => {
    const text = JSON.stringify(
      (KEYED_BY_TARGET.includes(key) && isMap(item) ? item['target'] : item) ?? null,
    );
    spend(1, text.length);
    return text;
  };
  return [...new Map([...base, ...later].map((item) => [identity(item), item])).values()];
}
