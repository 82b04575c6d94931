import { rm } from 'node:fs/promises';
import type { SlugRef } from '../../../../src/ledger/releases/release-types.ts';
import { clone } from '../push/clone.ts';
import { gitBase } from '../push/git-setup.ts';
import type { Context } from '../../line/context.ts';
import { hasProgram, runProgram, succeeds } from '../../hosts/service/program.ts';
import type { ExportFolder } from './export-folder.ts';

/** Clones the app's repository, at the slug's commit. Returns a note if the source is not available. */
export async function checkOut(
  context: Context,
  app: string,
  { commit, format, origin }: SlugRef,
  folder: ExportFolder,
  suffix: string,
): Promise<readonly string[]> {
  const cwd = folder.path(`source${suffix}`);
  const lacking = (reason: string): string[] => [
    `There is no source${suffix} folder, because ${reason}. The built app is in ${format === 'image' ? 'the image' : `images/slug${suffix}.tar.gz`}`,
  ];
  const notPushed = lacking('the release was not pushed to this app with git');
  if (origin !== undefined) return [];
  if (commit === null || !/^[\da-f]{40}$/.test(commit)) return notPushed;
  if (!(await hasProgram('git'))) return lacking('git is not installed');
  await clone(context, await gitBase(context), app, cwd);
  if (!(await succeeds('git', ['cat-file', '-e', commit], { cwd }))) {
    await rm(cwd, { recursive: true });
    return notPushed;
  }
  // After a rollback, the branch is ahead of the release.
  await runProgram('git', ['checkout', '--quiet', '-B', 'deployed', commit], { cwd });
  await runProgram('git', ['remote', 'remove', context.remote], { cwd });
  return [];
}
