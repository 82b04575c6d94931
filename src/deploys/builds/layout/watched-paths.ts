import type { Layout } from '../../../ledger/apps/layout.ts';
import { parseDockerignore } from '../dockerignore.ts';
import { dockerContext } from './docker-context.ts';
import { inFolder, isWithin, parentOf } from './paths.ts';
import { filesNamed, type SourceTree } from './source-tree.ts';
import { findSurroundings } from './surroundings.ts';

/** Those of GitHub, GitLab, Gitea, Forgejo and Azure, and similar ones that mean only the deploy. */
const SKIP_MARK =
  /\[(?:(?:skip|no)[ _-](?:ci|cd|actions|deploy|kith)|(?:ci|cd|actions|deploy|kith)[ _-]skip)\]|\*{3}NO_CI\*{3}|^skip-checks: ?true$/im;

/** The words by which a commit message asks not to be deployed, or null. */
export function skipMarkIn(message: string): string | null {
  return SKIP_MARK.exec(message)?.[0] ?? null;
}

/** Returns a test of whether a change of a file concerns the app. */
export async function watchedPaths(tree: SourceTree, layout: Layout): Promise<(path: string) => boolean> {
  const { folder, dockerfile, procfile, watch } = layout;
  const isListed = watch.some((pattern) => !pattern.startsWith('!'));
  const own = folder !== null ? await patternsOf(tree, layout, folder) : isListed ? [] : ['**'];
  const files = [dockerfile ?? [], procfile ?? []].flat().map(literal);
  return parseDockerignore([...own, ...files, ...watch].join('\n'));
}

async function patternsOf(tree: SourceTree, layout: Layout, folder: string): Promise<readonly string[]> {
  if (layout.context === 'folder') return [literal(folder)];
  const around = await findSurroundings(tree, folder);
  const patterns = [folder, '.slugignore', ...around.paths].map(literal);
  const isNamed = tree.entries.has(inFolder(folder, 'heroku.yml'));
  const usual = isNamed ? filesNamed(tree, folder, /dockerfile/i) : [inFolder(folder, 'Dockerfile')];
  for (const dockerfile of layout.dockerfile === null ? usual : [layout.dockerfile]) {
    if (!tree.entries.has(dockerfile)) continue;
    const context = await dockerContext(tree, layout, around, {
      dockerfile,
      usual: layout.dockerfile === null ? parentOf(dockerfile) : folder,
    });
    // A workspace knows better than `COPY . .` what the app uses.
    const copied = context.copied.filter((path) => around.workspaces.length === 0 || !isWithin(path, folder));
    const ignores = [inFolder(context.folder, '.dockerignore'), `${dockerfile}.dockerignore`];
    patterns.push(...copied.map((path) => `/${path || '**'}`), ...ignores.map(literal));
  }
  return patterns;
}

function literal(path: string): string {
  return path === '' ? '**' : `/${path.replaceAll(/[*?[\\]/g, String.raw`\$&`)}`;
}
