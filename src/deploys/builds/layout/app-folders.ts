import { PlatformError } from '../../../errors.ts';
import type { Layout } from '../../../ledger/apps/layout.ts';
import { visibleText } from '../../../lib/text/visible-text.ts';
import { ancestorsOf, parentOf } from './paths.ts';
import { filesNamed, type SourceTree } from './source-tree.ts';
import { listSome } from '../../../lib/text/list-some.ts';
import { shellQuote } from '../../../lib/text/shell-quote.ts';

/** From the surest sign of an app to the weakest. */
export const APP_FILES: readonly RegExp[] = [
  /^(?:Procfile|Dockerfile|heroku\.yml)$/i,
  /^(?:package\.json|deno\.jsonc?|Gemfile|requirements\.txt|pyproject\.toml|Pipfile|manage\.py|go\.mod|composer\.json|pom\.xml|build\.gradle(?:\.kts)?)$/,
  /^(?:index\.(?:php|html)|static\.json)$/,
];

/** Names the subfolders that look like apps, and the command that chooses one. Null if there are none. */
export function folderAdvice(tree: SourceTree): string | null {
  const [sure = [], likely = [], sites = []] = APP_FILES.map((name) =>
    filesNamed(tree, '', name)
      .map(parentOf)
      .filter((folder) => folder !== '' && !/(?:^|\/)\./.test(folder))
      .sort(),
  );
  const all = new Set(sure.length + likely.length > 0 ? [...sure, ...likely] : sites);
  const found = [...all]
    .filter((folder) => !ancestorsOf(folder).some((outer) => all.has(outer)))
    .map((folder) => visibleText(folder));
  const [first] = found;
  if (first === undefined) return null;
  const word = shellQuote(first);
  const command = `\`kith builds:set folder=${word} -a APP\`, and deploy again`;
  if (found.length === 1) return `The folder "${first}" has an app. To build it, run ${command}`;
  return `These folders may have apps: ${listSome(found)}. Choose one, as in ${command}`;
}

/** @throws PlatformError `build_failed` if the source lacks a path of the layout */
export function mustHaveLayout(tree: SourceTree, layout: Layout): void {
  for (const setting of ['folder', 'dockerfile', 'procfile'] as const) {
    const path = layout[setting];
    const wanted = setting === 'folder' ? 'folder' : 'file';
    if (path === null || tree.entries.get(path) === wanted) continue;
    const fail = (why: string, hint: string): PlatformError =>
      new PlatformError('build_failed', `the app's ${setting} "${path}" ${why}`, { hint });
    const change = `Change it with \`kith builds:set ${setting}=PATH -a APP\``;
    const link = [path, ...ancestorsOf(path)].find((each) => tree.entries.get(each) === 'link');
    if (link !== undefined) throw fail(`uses the symbolic link "${link}"`, `Use the real path. ${change}`);
    if (tree.entries.has(path)) throw fail(`is not a ${wanted}`, change);
    const advice = setting === 'folder' ? folderAdvice(tree) : null;
    throw fail(
      'is not in this source',
      advice ?? `Deploy the whole repository, or run \`kith builds:unset ${setting} -a APP\``,
    );
  }
}
