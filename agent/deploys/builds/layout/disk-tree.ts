import { readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { inFolder } from '../../../../src/deploys/builds/layout/paths.ts';
import {
  READ_BYTES_MAX,
  type EntryKind,
  type SourceTree,
} from '../../../../src/deploys/builds/layout/source-tree.ts';
import { readAppFile } from '../app-tree.ts';

/** Lists unpacked sources. No build code may run while the result is in use. */
export async function diskTree(root: string): Promise<SourceTree> {
  const entries = new Map<string, EntryKind>();
  const folders = [''];
  for (const folder of folders) {
    for (const entry of await readdir(join(root, folder), { withFileTypes: true })) {
      const path = inFolder(folder, entry.name);
      entries.set(path, entry.isDirectory() ? 'folder' : entry.isSymbolicLink() ? 'link' : 'file');
      if (entry.isDirectory()) folders.push(path);
    }
  }
  const read = async (path: string): Promise<string> => {
    if (entries.get(path) === 'link') return await readlink(join(root, path));
    return entries.has(path) ? ((await readAppFile(root, path, READ_BYTES_MAX)) ?? '') : '';
  };
  return { entries, read };
}
