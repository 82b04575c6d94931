/*
 * Buildpacks and processes always see the app's folder as their home. A folder that needs nothing else becomes the slug.
 * Otherwise the slug is the whole repository, and its profile moves each process into the folder. So agents
 * and exports run it like any other slug.
 */
import { mkdir, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { folderAdvice } from '../../../../src/deploys/builds/layout/app-folders.ts';
import {
  FOLDER_PROFILE,
  folderInProfile,
  homeLine,
} from '../../../../src/deploys/builds/layout/folder-profile.ts';
import { inFolder, isWithin, parentOf, resolvePath } from '../../../../src/deploys/builds/layout/paths.ts';
import type { SourceTree } from '../../../../src/deploys/builds/layout/source-tree.ts';
import { findSurroundings, VERSION_FILES } from '../../../../src/deploys/builds/layout/surroundings.ts';
import type { Workspace } from '../../../../src/deploys/builds/layout/workspace.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { readAppFile } from '../app-tree.ts';
import { diskTree } from './disk-tree.ts';
import { replaceFile } from './open-source.ts';

const ENTER_FOLDER = readScript(import.meta.dirname, 'enter-folder.sh');

export type Place = {
  readonly appDir: string;
  /** Tells the buildpacks about workspaces. */
  readonly env: Readonly<Record<string, string>>;
  /** What to suggest if the app turns out to be elsewhere. */
  readonly advice: string | null;
};

/** Arranges the unpacked repository for buildpacks. */
export async function placeApp(
  root: string,
  { layout }: Pick<App, 'layout'>,
  print: (line: string) => void,
): Promise<Place> {
  const tree = await diskTree(root);
  if (layout?.folder == null) return { appDir: root, env: {}, advice: folderAdvice(tree) };
  const { folder, context } = layout;
  const { workspaces, paths } = await findSurroundings(tree, folder);
  if (context === 'folder' || (context === null && paths.length === 0)) {
    await keepOnly(root, folder);
    return { appDir: root, env: {}, advice: null };
  }
  print(`       It uses other parts of the repository, so its processes start in /app/${folder}`);
  // Go rejects a module below a go.work that does not list it.
  const env: Record<string, string> = tree.entries.has(inFolder(folder, 'go.work')) ? {} : { GOWORK: 'off' };
  for (const workspace of workspaces) {
    const tool = workspace.tool.toUpperCase();
    env[`KITH_${tool}_WORKSPACE`] = join(root, workspace.root);
    env[`KITH_${tool}_PACKAGES`] = workspace.packages.map((dir) => join(root, dir)).join('\n');
    if (workspace.tool === 'go' && workspace.shared.length > 0) delete env['GOWORK'];
    await inherit(tree, workspace, root, folder);
  }
  await writeProfile(root, folder);
  return { appDir: join(root, folder), env, advice: null };
}

/** A build could replace its folder with a link, to make the agent read other files. */
export async function mustStayInPlace(root: string, { appDir }: Place): Promise<void> {
  const expected = join(await realpath(root), posix.relative(root, appDir));
  if ((await realpath(appDir).catch(() => null)) !== expected)
    throw new PlatformError('build_failed', "the build has moved or removed the app's folder");
}

async function keepOnly(root: string, folder: string): Promise<void> {
  const beside = `${root}.lifted`;
  await rename(join(root, folder), beside);
  await rm(root, { recursive: true });
  await rename(beside, root);
  // A link that stayed inside the repository may now lead out of the build.
  const [tree, real] = [await diskTree(root), await realpath(root)];
  for (const [path, kind] of tree.entries) {
    if (kind !== 'link') continue;
    const end = await realpath(join(root, path)).catch(() => real);
    if (resolvePath(parentOf(path), await tree.read(path)) !== null && isWithin(real, end)) continue;
    throw new PlatformError(
      'build_failed',
      `the symbolic link "${folder}/${path}" leads out of the app's folder`,
      {
        hint: 'Remove it, or keep the whole repository with `kith builds:set context=root -a APP`',
      },
    );
  }
}

/** Gives the app the workspace's language versions, and uv's lock file with paths that start at the app. */
async function inherit(tree: SourceTree, workspace: Workspace, root: string, folder: string): Promise<void> {
  const hasOwn = VERSION_FILES.some((name) => tree.entries.has(inFolder(folder, name)));
  for (const name of hasOwn ? [] : VERSION_FILES) {
    const path = inFolder(workspace.root, name);
    if (tree.entries.get(path) === 'file') await replaceFile(join(root, folder, name), await tree.read(path));
  }
  // pnpm needs no package.json at the root, but the buildpack reads one.
  const manifest = inFolder(workspace.root, 'package.json');
  if (workspace.tool === 'node' && !tree.entries.has(manifest)) await replaceFile(join(root, manifest), '{}');
  if (workspace.tool !== 'uv') return;
  const lock = (await tree.read(inFolder(workspace.root, 'uv.lock'))).replaceAll(
    /(?<=^source = \{ (?:editable|virtual|directory|path) = ")[^"\n]+/gm,
    (path) => posix.relative(`/${folder}`, `/${workspace.root}/${path}`) || '.',
  );
  await replaceFile(join(root, folder, 'uv.lock'), lock);
}

/** The app's folder in an unpacked slug, as `writeProfile` recorded it. */
export async function appDirIn(root: string): Promise<string> {
  return join(root, folderInProfile((await readAppFile(root, FOLDER_PROFILE)) ?? ''));
}

/** The root's own profile belongs to another app. */
async function writeProfile(root: string, folder: string): Promise<void> {
  for (const name of ['.profile', '.profile.d']) await rm(join(root, name), { recursive: true, force: true });
  await mkdir(join(root, '.profile.d'));
  await writeFile(join(root, FOLDER_PROFILE), homeLine(folder) + ENTER_FOLDER);
}
