import { parse } from 'yaml';
import { z } from 'zod';
import { parseDockerignore } from '../dockerignore.ts';
import { parseJson } from '../parse-json.ts';
import { ancestorsOf, below, inFolder, nameOf, parentOf, resolvePath, withSlashes } from './paths.ts';
import { filesIn, filesNamed, type SourceTree } from './source-tree.ts';
import { neededBy, type Workspace } from './workspace.ts';
import { PlatformError } from '../../../errors.ts';

const LOCKS = [
  'package-lock.json',
  'npm-shrinkwrap.json',
  'yarn.lock',
  'pnpm-lock.yaml',
  'bun.lock',
  'bun.lockb',
];
const SETTINGS =
  'package.json pnpm-workspace.yaml .pnpmfile.cjs .npmrc .yarnrc .yarnrc.yml .yarn bunfig.toml patches turbo.json'.split(
    ' ',
  );
const DENO = /^deno\.jsonc?$/;

/** Each choice in braces repeats its pattern, so a small file could fill the agent's memory. */
const EXPANDED_CHARS_MAX = 32_000_000;

const texts = z.array(z.string());
const globs = z
  .union([
    texts,
    z.object({ packages: texts }).transform(({ packages }) => packages),
    z.object({ members: texts }).transform(({ members }) => members),
  ])
  .catch([]);
const ranges = z.record(z.string(), z.string()).catch({});
const manifest = z.object({
  name: z.string().catch(''),
  workspaces: globs,
  workspace: globs,
  imports: ranges,
  importMap: z.string().catch(''),
  dependencies: ranges,
  devDependencies: ranges,
  optionalDependencies: ranges,
  peerDependencies: ranges,
});
type Manifest = z.infer<typeof manifest>;

/** The workspace of npm, pnpm, Yarn or Bun that lists the folder. */
export async function nodeWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  const read = (dir: string): Promise<Manifest> => readManifest(tree, inFolder(dir, 'package.json'));
  for (const root of ancestorsOf(folder)) {
    const yaml = await tree.read(inFolder(root, 'pnpm-workspace.yaml'));
    const listed = [
      ...(await read(root)).workspaces,
      ...globs.parse(
        leniently(() => parse(yaml, { logLevel: 'error', uniqueKeys: false, prettyErrors: false })),
      ),
    ];
    const members = membersOf(tree, root, listed, /^package\.json$/);
    const isMember = new Set(members);
    if (!isMember.has(folder)) continue;
    const byName = new Map<string, string>();
    // npm names a package after its folder by default.
    for (const dir of [root, ...members]) byName.set((await read(dir)).name || nameOf(dir), dir);
    const dependenciesOf = async (dir: string): Promise<readonly string[]> =>
      namesIn(await read(dir)).flatMap(
        (name) =>
          byName.get(name) ??
          [(name.startsWith('.') ? resolvePath(dir, name) : null) ?? []]
            .flat()
            .filter((other) => isMember.has(other)),
      );
    const packages = await neededBy(folder, dependenciesOf);
    const isLocked = (dir: string): boolean => LOCKS.some((name) => tree.entries.has(inFolder(dir, name)));
    if (packages.length === 0 && isLocked(folder) && !isLocked(root)) return null;
    // Every member can import the root's dependencies.
    const common = await neededBy(root, async (dir) =>
      (await dependenciesOf(dir)).filter((each) => each !== folder),
    );
    return {
      tool: 'node',
      root,
      packages,
      shared: [...[...LOCKS, ...SETTINGS].map((name) => inFolder(root, name)), ...common],
    };
  }
  return null;
}

/** A member can import any other that has a name, without declaring it. */
export async function denoWorkspace(tree: SourceTree, folder: string): Promise<Workspace | null> {
  const read = (dir: string): Promise<Manifest> =>
    readManifest(tree, filesIn(tree, dir, DENO)[0] ?? inFolder(dir, 'package.json'));
  for (const root of ancestorsOf(folder)) {
    const members = membersOf(tree, root, (await read(root)).workspace, /^(?:deno|package)\.jsonc?$/);
    if (!members.includes(folder)) continue;
    const packages: string[] = [];
    for (const dir of members) {
      const name = (await read(dir)).name || (await readManifest(tree, inFolder(dir, 'package.json'))).name;
      if (dir !== folder && name !== '') packages.push(dir);
    }
    const { imports, importMap } = await read(root);
    const mapped = [importMap, ...Object.values(imports).filter((path) => path.startsWith('./'))].flatMap(
      (path) => resolvePath(root, path) || [],
    );
    return {
      tool: 'deno',
      root,
      packages,
      shared: [
        ...filesIn(tree, root, DENO),
        inFolder(root, 'deno.lock'),
        inFolder(root, 'package.json'),
        ...mapped,
      ],
    };
  }
  return null;
}

function membersOf(
  tree: SourceTree,
  root: string,
  listed: readonly string[],
  file: RegExp,
): readonly string[] {
  const patterns = listed.map(withSlashes).flatMap(withoutBraces);
  if (patterns.reduce((sum, { length }) => sum + length, 0) > EXPANDED_CHARS_MAX)
    throw new PlatformError(
      'build_failed',
      `The workspace's patterns expand to more than ${EXPANDED_CHARS_MAX} characters`,
      {
        hint: 'Use patterns such as packages/* instead of lists in braces',
      },
    );
  // The added name keeps `apps/*` from matching deeper folders.
  const isListed = parseDockerignore(patterns.map((glob) => `${glob}/package.json`).join('\n'));
  return filesNamed(tree, root, file)
    .map(parentOf)
    .filter((dir) => isListed(`${below(root, dir)}/package.json`));
}

function withoutBraces(glob: string): readonly string[] {
  const [, before, choices, after] = /^([^{]*)\{([^}]*)\}(.*)$/.exec(glob) ?? [];
  return choices?.split(',').map((choice) => `${before}${choice}${after}`) ?? [glob];
}

/** `"alias": "workspace:name@*"` stands for `name`, and `"workspace:../lib"` for that path. */
function namesIn(each: Manifest): readonly string[] {
  const all = {
    ...each.peerDependencies,
    ...each.optionalDependencies,
    ...each.devDependencies,
    ...each.dependencies,
  };
  return Object.entries(all).map(
    ([name, range]) =>
      /^workspace:(@?[^@]+)@/.exec(range)?.[1] ?? /^workspace:(\..*)/.exec(range)?.[1] ?? name,
  );
}

async function readManifest(tree: SourceTree, path: string): Promise<Manifest> {
  const text = await tree.read(path);
  return manifest.safeParse(leniently(() => parseJson(text))).data ?? manifest.parse({});
}

/** The package manager reports an invalid file, if the app needs it. */
function leniently(read: () => unknown): unknown {
  try {
    return read();
  } catch {
    return null;
  }
}
