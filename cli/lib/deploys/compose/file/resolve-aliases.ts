import { isAlias, isMap, isPair, isScalar, isSeq, type Document, type Node, type Pair } from 'yaml';
import { isGarbled } from '../../../../../src/lib/text/is-garbled.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { mustBeShallow, type Budget } from './budget.ts';
import type { Tree } from './tree.ts';

export const TAGS = ['!reset', '!override'];
const MERGE_TAG = 'tag:yaml.org,2002:merge';
const NULL = /^(?:~|null|Null|NULL|)$/;

/**
 * Converts a document, with aliases and `<<` resolved. The library's `toJS` takes quadratic time for many aliases.
 * An alias shares the tree of its anchor. One of `TAGS` becomes a map with the tag as its key, so that it passes through
 * aliases and `<<`.
 */
export function resolveAliases(document: Document, file: string, budget: Budget): Tree {
  /** An anchor has no tree while its own value is being converted. */
  const anchors = new Map<string, { tree?: Tree }>();
  const refuse = (found: string): UsageError => new UsageError(`Cannot read ${file}: ${found}`);

  function convert(node: unknown, key: string, depth: number): Tree {
    mustBeShallow(depth, 'values', file);
    if (isPair(node)) return mapOf([node], depth);
    if (isAlias(node)) {
      const anchor = anchors.get(node.source);
      if (anchor?.tree !== undefined) return anchor.tree;
      throw refuse(
        anchor === undefined
          ? `the alias *${node.source} has no anchor &${node.source} before it`
          : `the alias *${node.source} lies inside its own anchor`,
      );
    }
    if (!isScalar(node) && !isSeq(node) && !isMap(node)) return null;
    const anchor: { tree?: Tree } = {};
    if (node.anchor !== undefined) anchors.set(node.anchor, anchor);
    const tree = contentOf(node, key, depth);
    anchor.tree = node.tag !== undefined && TAGS.includes(node.tag) ? { [node.tag]: tree } : tree;
    return anchor.tree;
  }

  function contentOf(node: Node, key: string, depth: number): Tree {
    if (isMap(node)) return mapOf(node.items, depth);
    if (isSeq(node)) return node.items.map((item) => convert(item, key, depth + 1));
    if (!isScalar(node) || node.value === null) return null;
    const { value, source = '' } = node;
    // The parser takes every scalar with an unknown tag as text.
    if (node.tag === '!override' && node.type === 'PLAIN' && NULL.test(source)) return null;
    if (isGarbled(source)) throw refuse(`the value of "${key}" is not UTF-8. Save the file in UTF-8`);
    return typeof value === 'string' || typeof value === 'boolean' ? String(value) : source;
  }

  function mapOf(pairs: readonly Pair[], depth: number): Tree {
    const map = new Map<string, Tree>();
    for (const pair of pairs) {
      const key = convert(pair.key, 'a key', depth + 1) ?? '';
      if (typeof key !== 'string') throw refuse('a key is not text');
      const value = convert(pair.value, key, depth + 1);
      if (key === '<<' && isScalar(pair.key) && (pair.key.type === 'PLAIN' || pair.key.tag === MERGE_TAG))
        mergeInto(map, value);
      else map.set(key, value);
    }
    return Object.fromEntries(map);
  }

  function mergeInto(map: Map<string, Tree>, sources: Tree): void {
    for (const source of [sources].flat()) {
      if (typeof source !== 'object' || source === null || Array.isArray(source))
        throw refuse('"<<" needs "key: value" lines, or an alias for them');
      const entries = Object.entries(source);
      budget.spend(file, entries.length + 1);
      for (const [key, value] of entries) if (!map.has(key)) map.set(key, value);
    }
  }

  const tree = convert(document.contents, '', 0);
  budget.spendOn(file, tree);
  return tree;
}
