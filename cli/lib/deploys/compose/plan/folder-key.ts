import { relative } from 'node:path/posix';
import { isWithin } from '../../../../../src/lib/limits/mount-paths.ts';
import type { Project } from '../file/project.ts';

/** Identifies the volume of a folder. It must survive a move of the project, and a run by another user. */
export function folderKey(project: Project, source: string): { readonly key: string; readonly rest: string } {
  const bases = [
    [project.dir, './'],
    [project.variables.get('HOME') ?? project.dir, '~/'],
  ] as const;
  const [base, start] = bases.find(([folder]) => isWithin(folder, source)) ?? ['/', '/'];
  const rest = relative(base, source);
  return { key: start + rest, rest };
}
