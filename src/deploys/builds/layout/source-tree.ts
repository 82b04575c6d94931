import { isWithin, nameOf, parentOf } from './paths.ts';

/** Enough for the lock file of a large workspace. */
export const READ_BYTES_MAX = 16 * 1024 * 1024;

export type EntryKind = 'file' | 'folder' | 'link';

/** The files of a repository, either unpacked or in a commit. No path leads through a link. */
export type SourceTree = {
  readonly entries: ReadonlyMap<string, EntryKind>;
  /** A file's text or a link's target. Empty for anything else. */
  readonly read: (path: string) => Promise<string>;
};

/** The files below `folder` whose names match, apart from those of installed packages. */
export function filesNamed({ entries }: SourceTree, folder: string, name: RegExp): readonly string[] {
  return entries
    .entries()
    .filter(([path, kind]) => kind === 'file' && isWithin(folder, path) && name.test(nameOf(path)))
    .map(([path]) => path)
    .filter((path) => !/(?:^|\/)(?:node_modules|vendor)\//.test(path))
    .toArray();
}

/** Like `filesNamed`, without subfolders. */
export function filesIn(tree: SourceTree, folder: string, name: RegExp): readonly string[] {
  return filesNamed(tree, folder, name).filter((path) => parentOf(path) === folder);
}
