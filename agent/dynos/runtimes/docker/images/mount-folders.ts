import { posix } from 'node:path';
import type { Folder } from '../../../../../src/dynos/containers/app-tar.ts';
import { isWithin } from '../../../../../src/lib/limits/mount-paths.ts';
import type { ImageFiles } from './image-files.ts';

/**
 * The folders of a layer that replaces files and links at these mount paths. Usually there are none, because the Engine
 * creates a missing mount point by itself.
 */
export async function mountFolders(image: ImageFiles, paths: readonly string[]): Promise<readonly Folder[]> {
  const folders = new Map<string, Folder>();
  for (const path of paths) {
    if (paths.some((outer) => outer !== path && isWithin(outer, path))) continue;
    const found = await image.header(path);
    if (found === null || found.type === 'directory') continue;
    const parent = await image.realPath(posix.dirname(path));
    const name = posix.join(parent, posix.basename(path));
    folders.set(name, { name });
    // A layer also sets the owner and mode of each folder above its entries.
    for (let above = parent; above !== '/'; above = posix.dirname(above))
      folders.set(above, { ...(await image.header(above)), name: above });
  }
  return [...folders.values()].toSorted((a, b) => a.name.length - b.name.length);
}
