import { Pair, visit, YAMLMap, type Document } from 'yaml';
import { isGarbled } from '../../../../src/text/decode-text.ts';
import { UsageError } from '../../line/cli-error.ts';
import { parseYaml } from './parse-yaml.ts';

/** Every scalar but null is a string, so `1.10` and `22:22` stay as written. */
export type Tree = string | null | readonly Tree[] | TreeMap;
export type TreeMap = { readonly [key: string]: Tree };

/** One YAML document. `cleared` lists the keys that `!reset` and `!override` remove from earlier documents. */
export type Layer = { readonly tree: TreeMap; readonly cleared: readonly (readonly string[])[] };

/** Limits alias expansion, because a few lines can expand to billions of nodes. */
const ALIASES_MAX = 5_000;
const TAGS = ['!reset', '!override'];

export function isList(tree: Tree | undefined): tree is readonly Tree[] {
  return Array.isArray(tree);
}

export function isMap(tree: Tree | undefined): tree is TreeMap {
  return typeof tree === 'object' && tree !== null && !isList(tree);
}

export function mapValues(map: TreeMap, change: (value: Tree, key: string) => Tree): TreeMap {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, change(value, key)]));
}

export function parseLayers(text: string, file: string): readonly Layer[] {
  return parseYaml(text, file).map((document) => layerOf(document, file));
}

function layerOf(document: Document, file: string): Layer {
  // A tag becomes a map with the tag as its key, so that it passes through aliases and `<<`.
  visit(document, {
    Value(_, node) {
      const { tag, anchor } = node;
      if (tag === undefined || !TAGS.includes(tag)) return undefined;
      delete node.tag;
      delete node.anchor;
      const wrapper = Object.assign(new YAMLMap(), anchor === undefined ? {} : { anchor });
      wrapper.items.push(new Pair(tag, node));
      return wrapper;
    },
  });
  const cleared: string[][] = [];
  const tree = untagged(treeOf(document, file), [], cleared) ?? {};
  if (isMap(tree)) return { tree, cleared };
  throw new UsageError(`Cannot read ${file}: expected "key: value" lines, such as "services:"`);
}

/** Undefined for a value that is reset. Adds the paths of tagged values to `cleared`. */
function untagged(tree: Tree, path: string[], cleared: string[][]): Tree | undefined {
  if (isList(tree)) return tree.map((item) => untagged(item, path, [])).filter((item) => item !== undefined);
  if (!isMap(tree)) return tree;
  if (TAGS.some((tag) => tag in tree)) {
    cleared.push(path);
    return '!reset' in tree ? undefined : untagged(tree['!override'] ?? null, path, cleared);
  }
  return Object.fromEntries(
    Object.entries(tree).flatMap(([key, value]) => {
      const plain = untagged(value, [...path, key], cleared);
      return plain === undefined ? [] : [[key, plain]];
    }),
  );
}

function treeOf(document: Document, file: string): Tree {
  const reviver = (key: unknown, value: unknown): unknown => {
    if (typeof value === 'string' && isGarbled(value))
      throw new Error(`the value of "${String(key)}" is not UTF-8. Save the file in UTF-8`);
    return typeof value === 'boolean' ? String(value) : value;
  };
  try {
    return document.toJS({ maxAliasCount: ALIASES_MAX, reviver }) as Tree;
  } catch (cause) {
    throw new UsageError(`Cannot read ${file}: ${cause instanceof Error ? cause.message : String(cause)}`);
  }
}
