import { goWorkspace, gradleWorkspace, mavenWorkspace, uvWorkspace } from './module-workspaces.ts';
import { ancestorsOf, inFolder, isWithin, nameOf, parentOf, resolvePath, withSlashes } from './paths.ts';
import { denoWorkspace, nodeWorkspace } from './script-workspaces.ts';
import { filesIn, type SourceTree } from './source-tree.ts';
import type { Workspace } from './workspace.ts';

/** What an app needs from the rest of its repository. */
export type Surroundings = {
  readonly workspaces: readonly Workspace[];
  /** Files and folders outside the app's folder. Empty if that can be built alone. */
  readonly paths: readonly string[];
};

/** A member of a workspace inherits these from its root. */
export const VERSION_FILES: readonly string[] = ['.python-version', 'runtime.txt', 'system.properties'];

/** Each path costs a pass over the tree. An app with more counts as using the whole repository. */
const PATHS_MAX = 300;
const FINDERS = [nodeWorkspace, denoWorkspace, goWorkspace, uvWorkspace, mavenWorkspace, gradleWorkspace];
/** Files that name local dependencies by paths such as `../shared`. */
const MANIFEST =
  /^(?:(?:package|composer|deno|[jt]sconfig[\w.-]*)\.jsonc?|go\.(?:mod|work)|requirements[\w.-]*\.txt|(?:pyproject|Cargo)\.toml|Pipfile|Gemfile|Procfile|pom\.xml|.*\.(?:csproj|gradle|gradle\.kts))$/;
const OUTWARD = /(?<![\w./])(?:\.\/)?\.\.(?![\w.])(?:\/[\p{L}\w./@-]*)?/gu;

export async function findSurroundings(tree: SourceTree, folder: string): Promise<Surroundings> {
  if (folder === '') return { workspaces: [], paths: [] };
  const workspaces = (await Promise.all(FINDERS.map((find) => find(tree, folder)))).filter(
    (each) => each !== null,
  );
  const used = new Set([folder, ...workspaces.flatMap(({ packages }) => packages)]);
  for (const path of used) {
    if (used.size > PATHS_MAX) return { workspaces, paths: [''] };
    for (const next of await referencesOf(tree, path)) if (!isWithin(folder, next)) used.add(next);
  }
  const shared = workspaces.flatMap((each) => [
    ...each.shared,
    ...VERSION_FILES.map((name) => inFolder(each.root, name)),
  ]);
  return { workspaces, paths: [...used, ...shared].filter((path) => !isWithin(folder, path)) };
}

/** The existing paths that the links and manifests at `path` point to. */
async function referencesOf(tree: SourceTree, path: string): Promise<readonly string[]> {
  const found: (string | null)[] = [];
  for (const [link, kind] of tree.entries)
    if (kind === 'link' && isWithin(path, link))
      found.push(resolvePath(parentOf(link), await tree.read(link)));
  for (const file of MANIFEST.test(nameOf(path)) ? [path] : filesIn(tree, path, MANIFEST)) {
    const text = withSlashes(await tree.read(file)).replaceAll(/^[ \t]*(?:#|\/\/).*/gm, '');
    for (const { 0: word, index } of text.matchAll(OUTWARD)) {
      const target = resolvePath(parentOf(file), word);
      if (target === null) continue;
      // A `baseUrl` or a `cd ..` does not make the whole repository a dependency.
      const isVague = /\.(?:jsonc?|xml)$/.test(file) && !/(?:file|link):$/.test(text.slice(index - 5, index));
      if (!isVague || !ancestorsOf(file).includes(target)) found.push(target, `${target}.json`);
    }
  }
  return found.filter((each) => each !== null).filter((each) => each === '' || tree.entries.has(each));
}
