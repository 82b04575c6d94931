/** Every scalar but null is a string, so `1.10` and `22:22` stay as written. */
export type Tree = string | null | readonly Tree[] | TreeMap;
export type TreeMap = { readonly [key: string]: Tree };

export function isList(tree: Tree | undefined): tree is readonly Tree[] {
  return Array.isArray(tree);
}

export function isMap(tree: Tree | undefined): tree is TreeMap {
  return typeof tree === 'object' && tree !== null && !isList(tree);
}

export function mapValues(map: TreeMap, change: (value: Tree, key: string) => Tree): TreeMap {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, change(value, key)]));
}
