import { basename, dirname } from 'node:path';
import { git } from './push/git.ts';
import type { Context } from '../line/context.ts';

/** Warns if the next `git add .` or `kith builds:create` would take a saved backup along. */
export async function warnIfInCheckout(
  { screen, world }: Pick<Context, 'screen' | 'world'>,
  path: string,
): Promise<void> {
  const list = ['--literal-pathspecs', 'ls-files', '--others', '--exclude-standard'];
  const untracked = await git(world, '-C', dirname(path), ...list, '--', basename(path));
  if (untracked === null || untracked === '') return;
  screen.warn(`"${path}" is in a git checkout. Move it or add it to .gitignore before you commit or deploy`);
}
