import { parse } from 'yaml';
import { z } from 'zod';
import { parseDockerignore } from '../dockerignore.ts';
import { parseJson } from '../parse-json.ts';
import { ancestorsOf, below, inFolder, parentOf } from './paths.ts';
import { filesIn, filesNamed, type SourceTree } from './source-tree.ts';
import { neededBy, type Workspace } from './workspace.ts';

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
      ...globs.parse(leniently(() => parse(yaml, { logLevel: 'error' }))),
    ];
    const members = membersOf(tree, root, listed, /^package\.json$/);
    if (!members.includes(folder)) continue;
    const byName = new Map<string, string>();
    for (const dir of [root, ...members]) byName.set((await read(dir)).name, dir);
    const packages = await neededBy(folder, async (dir) =>
      namesIn(await read(dir)).flatMap((name) => byName.get(name) ?? []),
    );
    const isLocked = (dir: string): boolean => LOCKS.some((name) => tree.entries.has(inFolder(dir, name)));
    if (packages.length === 0 && isLocked(folder) && !isLocked(root)) return null;
    return {
      tool: 'node',
      root,
      packages,
      shared: [...LOCKS, ...SETTINGS].map((name) => inFolder(root, name)),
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
    for (const dir of members) if (dir !== folder && (await read(dir)).name !== '') packages.push(dir);
    return {
      tool: 'deno',
      root,
      packages,
      shared: [...filesIn(tree, root, DENO), inFolder(root, 'deno.lock')],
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
  // The added name keeps `apps/*` from matching deeper folders.
  const isListed = parseDockerignore(
    listed
      .flatMap(withoutBraces)
      .map((glob) => `${glob}/package.json`)
      .join('\n'),
  );
  return filesNamed(tree, root, file)
    .map(parentOf)
    .filter((dir) => isListed(`${below(root, dir)}/package.json`));
}

function withoutBraces(glob: string): readonly string[] {
  const [, before, choices, after] = /^([^{]*)\{([^}]*)\}(.*)$/.exec(glob) ?? [];
  return choices?.split(',').map((choice) => `${before}${choice}${after}`) ?? [glob];
}

/** `"alias": "workspace:name@*"` stands for `name`. */
function namesIn(each: Manifest): readonly string[] {
  const all = {
    ...each.peerDependencies,
    ...each.optionalDependencies,
    ...each.devDependencies,
    ...each.dependencies,
  };
  return Object.entries(all).map(([name, range]) => /^workspace:(@?[^@]+)@/.exec(range)?.[1] ?? name);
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
