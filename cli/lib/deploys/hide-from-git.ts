import { existsSync } from 'node:fs';
import { appendFile, mkdir } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { git } from './push/git.ts';
import type { World } from '../line/world.ts';

/**
 * Makes the clone ignore a new file in the working directory, and its drafts. It changes no tracked file. Use it only
 * for a name that Kith has chosen, because a user may mean to commit a file that they name.
 * @returns the file
 */
export async function hideFromGit(world: World, file: string): Promise<string> {
  if (existsSync(resolve(world.cwd, file))) return file;
  const found = await git(world, 'rev-parse', '--is-inside-work-tree', '--git-path', 'info/exclude');
  const [isInside, exclude] = found?.split('\n') ?? [];
  if (isInside !== 'true' || exclude === undefined) return file;
  if ((await git(world, 'check-ignore', '--', file, `${file}.0.partial`))?.split('\n').length === 2)
    return file;
  const prefix = (await git(world, 'rev-parse', '--show-prefix')) ?? '';
  const pattern = `/${prefix}${basename(file)}`.replaceAll(/[\\*?[]/g, String.raw`\$&`);
  const list = resolve(world.cwd, exclude);
  try {
    await mkdir(dirname(list), { recursive: true });
    await appendFile(list, `\n${pattern}\n${pattern}.*.partial\n`);
  } catch {
    // The clone may belong to another user. `warnIfInCheckout` then reports the file.
  }
  return file;
}
