import { withPasteFlaw } from '../../../../../src/lib/text/pasted-text.ts';
import { UsageError } from '../../../line/cli-error.ts';
import { Budget } from './budget.ts';
import { parseYaml } from './parse-yaml.ts';
import { resolveAliases, TAGS } from './resolve-aliases.ts';
import { isList, isMap, type Tree, type TreeMap } from './tree.ts';

/** One YAML document. `cleared` lists the keys that `!reset` and `!override` remove from earlier documents. */
export type Layer = { readonly tree: TreeMap; readonly cleared: readonly (readonly string[])[] };

export function parseLayers(text: string, file: string, budget = new Budget()): readonly Layer[] {
  try {
    return parseYaml(text, file).map((document) => layerOf(resolveAliases(document, file, budget), file));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(withPasteFlaw(error.message, text), error.hint);
  }
}

function layerOf(tagged: Tree, file: string): Layer {
  const cleared: string[][] = [];
  const tree = untagged(tagged, [], cleared) ?? {};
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
