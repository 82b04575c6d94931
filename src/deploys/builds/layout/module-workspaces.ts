/* These readers only search for names. A needless match costs a deploy, whereas a missed one would lose a change. */
import { ancestorsOf, below, inFolder, nameOf, parentOf, resolvePath, withSlashes } from './paths.ts';
import { filesIn, filesNamed, type SourceTree } from './source-tree.ts';
import { neededBy, type Workspace } from './workspace.ts';

/** A larger module is not searched for imports, and counts as using all others. */
const GO_FILES_MAX = 300;
const GRADLE_BUILD = /^build\.gradle(?:\.kts)?$/;
const GRADLE_SETTINGS = /^settings\.gradle(?:\.kts)?$/;

/** For a module in go.work, and for a package inside a module, such as cmd/api. */
export async function goWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  if (filesIn(tree, folder, /^go\.mod$|\.go$/).length === 0) return null;
  const nearest = (name: string): string | undefined =>
    [folder, ...ancestorsOf(folder)].find((dir) => tree.entries.has(inFolder(dir, name)));
  const [own, root = ''] = [nearest('go.mod'), nearest('go.work')];
  if (own === undefined) return null;
  const outer = own === folder ? [] : [own];
  const words =
    (await tree.read(inFolder(root, 'go.work'))).replaceAll(/\/\/.*/g, '').match(/[^\s()"]+/g) ?? [];
  const modules = new Map<string, string>();
  for (const dir of new Set(words.flatMap((word) => resolvePath(root, word) ?? []))) {
    const [, name] = /^module[ \t]+"?([^\s"]+)/m.exec(await tree.read(inFolder(dir, 'go.mod'))) ?? [];
    if (name !== undefined) modules.set(dir, name);
  }
  if (root === folder || !modules.has(own))
    return own === folder ? null : { tool: 'go', root: own, packages: outer, shared: [] };
  // In a workspace, go.mod need not list the modules that the code imports.
  const packages = await neededBy(own, async (dir) => {
    const files = filesNamed(tree, dir, /(?<!_test)\.go$/);
    if (files.length > GO_FILES_MAX) return [...modules.keys()];
    const used: string[] = [];
    for (const file of files) {
      const text = await tree.read(file);
      for (const [other, name] of modules)
        if (text.includes(`"${name}"`) || text.includes(`"${name}/`)) used.push(other);
    }
    return used;
  });
  const shared = ['go.work', 'go.work.sum', 'vendor'].map((name) => inFolder(root, name));
  return { tool: 'go', root, packages: [...packages, ...outer], shared };
}

export async function uvWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  const root = [folder, ...ancestorsOf(folder)].find((dir) => tree.entries.has(inFolder(dir, 'uv.lock')));
  if (root === undefined || root === folder) return null;
  const members = new Map<string, { readonly name: string; readonly text: string }>();
  for (const text of (await tree.read(inFolder(root, 'uv.lock'))).split('[[package]]')) {
    const [, path] = /^source = \{ (?:editable|virtual|directory|path) = "([^"\n]*)"/m.exec(text) ?? [];
    const dir = path === undefined ? null : resolvePath(root, path);
    if (dir !== null) members.set(dir, { name: /^name = "([^"\n]*)"/m.exec(text)?.[1] ?? '', text });
  }
  if (!members.has(folder)) return null;
  const byName = new Map([...members].map(([dir, { name }]) => [name, dir]));
  const packages = await neededBy(folder, (dir) =>
    [...(members.get(dir)?.text.matchAll(/\{ name = "([^"\n]*)"/g) ?? [])].flatMap(
      ([, name = '']) => byName.get(name) ?? [],
    ),
  );
  return {
    tool: 'uv',
    root,
    packages,
    shared: ['uv.lock', 'pyproject.toml'].map((name) => inFolder(root, name)),
  };
}

export async function mavenWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  const pomOf = async (dir: string): Promise<string> =>
    (await tree.read(inFolder(dir, 'pom.xml'))).replaceAll(/<!--.*?(?:-->|$)/gs, '');
  const modulesOf = async (dir: string): Promise<readonly string[]> =>
    tagsIn(await pomOf(dir), '(?:module|subproject)').flatMap(
      (path) => resolvePath(dir, withSlashes(path).replace(/\/pom\.xml$/, '')) ?? [],
    );
  for (const root of ancestorsOf(folder).toReversed()) {
    const members = await neededBy(root, modulesOf);
    if (!members.includes(folder)) continue;
    const byName = new Map<string, string>();
    const parents = [root];
    for (const dir of [root, ...members]) {
      const [before, , after = ''] = (await pomOf(dir)).split(/<\/?parent>/);
      byName.set(tagsIn(before + after, 'artifactId')[0] ?? '', dir);
      if ((await modulesOf(dir)).length > 0) parents.push(dir);
    }
    const needed = await neededBy(folder, async (dir) => {
      const [before, managed = '', ...after] = (await pomOf(dir)).split(/<\/?dependencyManagement>/);
      // A managed version is not a dependency, but an imported list of versions is.
      const imported = managed
        .split('</dependency>')
        .filter((each) => tagsIn(each, 'scope').includes('import'));
      const names = tagsIn(
        [before, ...imported.filter((each) => !each.includes('<artifactId>$')), ...after].join(''),
        'artifactId',
      );
      return names.flatMap((name) => (name.includes('$') ? members : (byName.get(name) ?? [])));
    });
    const shared = [
      ...parents.map((dir) => inFolder(dir, 'pom.xml')),
      ...['.mvn', 'mvnw'].map((name) => inFolder(root, name)),
    ];
    return { tool: 'java', root, packages: needed.filter((dir) => !parents.includes(dir)), shared };
  }
  return null;
}

export async function gradleWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  if (filesIn(tree, folder, GRADLE_BUILD).length === 0) return null;
  const root = [folder, ...ancestorsOf(folder)].find((dir) => filesIn(tree, dir, GRADLE_SETTINGS).length > 0);
  if (root === undefined || root === folder) return null;
  const files = new Map(filesNamed(tree, root, GRADLE_BUILD).map((file) => [parentOf(file), file]));
  const members = [...files.keys()].filter((dir) => below(root, dir) !== '');
  // The folder my-lib is `project(':libs:my-lib')` or `projects.libs.myLib`.
  const plain = (name: string): string => name.replaceAll(/[-_]/g, '').toLowerCase();
  const packages = await neededBy(folder, async (dir) => {
    const text = `${await tree.read(files.get(dir) ?? '')}\n${await tree.read(files.get(root) ?? '')}`;
    return [...text.matchAll(/\bproject\([^'"()]{0,20}['"]([^'"\n]{1,200})|\bprojects\.([\w.]+)/g)].flatMap(
      ([, path, accessor]) => {
        const name = plain((path ?? accessor ?? '').split(/[:.]/).at(-1) ?? '');
        const named = members.filter((other) => plain(nameOf(other)) === name);
        // The settings can give a project any folder.
        return named.length > 0 ? named : members;
      },
    );
  });
  const shared = ['gradle', 'gradlew', 'gradle.properties', 'buildSrc', 'build-logic'].map((name) =>
    inFolder(root, name),
  );
  const settings = await tree.read(filesIn(tree, root, GRADLE_SETTINGS)[0] ?? '');
  const included = [...settings.matchAll(/\bincludeBuild[^'"\n]{1,20}['"]([^'"\n]+)/g)].flatMap(
    ([, path = '']) => resolvePath(root, path) || [],
  );
  return {
    tool: 'java',
    root,
    packages,
    shared: [...shared, ...included, ...filesIn(tree, root, /\.gradle(?:\.kts)?$/)],
  };
}

function tagsIn(xml: string, tag: string): readonly string[] {
  return [...xml.matchAll(new RegExp(`<${tag}>([^<]*)<`, 'g'))].map(([, text = '']) => text.trim());
}
