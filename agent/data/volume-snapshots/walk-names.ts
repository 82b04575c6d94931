import { type BigIntStats, lstatSync } from 'node:fs';
import { namesIn, pathIn } from '../lib/volume-files/handles.ts';
import { type Inode, openInode } from './inodes.ts';

/** Linux's limit, which also bounds the depth. */
const PATH_BYTES_MAX = 4096;

/**
 * Visits a folder, and then everything below it. It never follows a link, even one that a dyno makes meanwhile.
 * @param leave is called once all of a folder has been visited
 */
export function walkNames(
  { handle, stats }: Inode,
  path: string,
  visit: (path: string, stats: BigIntStats) => void,
  leave?: (path: string) => void,
): void {
  if (path.length > PATH_BYTES_MAX) throw new Error('a path in it is too long');
  visit(path, stats);
  for (const name of namesIn(handle)) {
    const found = lstatSync(pathIn(handle, name), { bigint: true, throwIfNoEntry: false });
    if (found?.isDirectory() === true) {
      using folder = openInode(handle, name);
      if (folder?.stats.isDirectory() === true) walkNames(folder, `${path}/${name}`, visit, leave);
    } else if (found !== undefined) visit(`${path}/${name}`, found);
  }
  leave?.(path);
}

/** Null unless the path leads through folders to a folder. */
export function openFolderAt(root: number, path: string): Inode | null {
  let inode = openInode(root, '.');
  for (const name of path.split('/').slice(1)) {
    using parent: Inode | null = inode;
    inode = parent?.stats.isDirectory() === true ? openInode(parent.handle, name) : null;
  }
  if (inode?.stats.isDirectory() !== false) return inode;
  inode[Symbol.dispose]();
  return null;
}
