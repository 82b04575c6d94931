import type { Stats } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';

export type Entry =
  | { readonly tag: 'found'; readonly stats: Stats }
  | { readonly tag: 'absent' }
  /** `by` is a link or a file in the place of a parent folder. */
  | { readonly tag: 'blocked'; readonly by: string };

/** Looks up a normalised relative path without following links. The answer holds only while nothing writes to the tree. */
export async function entryIn(root: string, path: string): Promise<Entry> {
  try {
    for (const by of parentsOf(path))
      if (!(await lstat(join(root, by))).isDirectory()) return { tag: 'blocked', by };
    return { tag: 'found', stats: await lstat(join(root, path)) };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENAMETOOLONG') return { tag: 'absent' };
    throw error;
  }
}

/** `a` and `a/b` for `a/b/c`. */
export function parentsOf(path: string): readonly string[] {
  const names = path.split('/');
  return names.slice(1).map((_name, index) => names.slice(0, index + 1).join('/'));
}
