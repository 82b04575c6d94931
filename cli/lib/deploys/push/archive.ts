import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { run, type RunError } from '../../../../outside/run.ts';
import { CliError } from '../../line/cli-error.ts';
import { git } from './git.ts';
import type { World } from '../../line/world.ts';

const TAR_MS_MAX = 10 * 60_000;

/**
 * Packs a folder into a `.tar.gz` with the system's tar. In a git work tree, includes tracked files and untracked files
 * that are not ignored. Elsewhere, includes everything except `.git`.
 */
export async function packFolder(world: World, folder: string, target: string): Promise<void> {
  if (!existsSync(folder) || !statSync(folder).isDirectory()) {
    throw new CliError(`Cannot build "${folder}": there is no such folder`, {
      hint: 'Specify one with --source',
    });
  }
  const listed = await git(
    { ...world, cwd: folder },
    'ls-files',
    '-z',
    '--cached',
    '--others',
    '--exclude-standard',
  );
  if (listed === null) {
    await tar(['-czf', target, '--exclude=.git', '-C', folder, '.'], '');
    return;
  }
  // The index still lists deleted files until the deletion is staged.
  const files = [...new Set(listed.split('\0'))].filter(
    (file) => file !== '' && existsSync(join(folder, file)),
  );
  if (files.length === 0) throw new CliError(`Cannot build "${folder}": it contains no files`);
  await tar(['-czf', target, '-C', folder, '--null', '-T', '-'], files.join('\0'));
}

async function tar(args: readonly string[], input: string): Promise<void> {
  await run('tar', args, { input, withinMs: TAR_MS_MAX }).catch((cause: RunError) => {
    throw new CliError(`tar could not pack the sources: ${cause.reason}`, { cause });
  });
}
