import { chmod, chown, lstat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import { DATABASE_PARTS, unkeptPaths, type UnkeptData } from '../../../../src/lib/reports/unkept-data.ts';
import { unpackFolder } from '../../../lib/archives/folder-tar.ts';
import { mayChangeOwners } from '../../../lib/processes/capabilities.ts';

/**
 * Copies the data of an exited dyno into a folder, and syncs it.
 * @param mounts the paths of other volumes, whose files Docker includes in the archive of an outer folder
 * @returns the folder or the databases that the dyno lacks
 */
export async function copyOut(
  files: LeftFiles,
  data: UnkeptData,
  mounts: readonly string[],
  dir: string,
): Promise<readonly string[]> {
  const { folder, isWhole } = data;
  const inner = innerMounts(data, mounts);
  // Without the first, tar leaves at the end marker, and cuts off the Engine's response before it has ended.
  const options = ['--ignore-zeros', '--anchored', '--no-wildcards'].concat(
    inner.map((path) => `--exclude=./${relative(folder, path)}`),
  );
  const missing: string[] = [];
  for (const path of isWhole ? [folder] : unkeptPaths(data)) {
    for (const end of isWhole ? [''] : DATABASE_PARTS) {
      const tar = await files(path + end, isWhole ? 'folder' : 'file');
      if (tar !== null) await unpackFolder([tar], dir, options);
      else if (end === '') missing.push(path);
    }
  }
  return missing;
}

export function innerMounts({ folder, isWhole }: UnkeptData, mounts: readonly string[]): readonly string[] {
  return mounts.filter((path) => isWhole && path !== folder && isWithin(folder, path));
}

/** Programs such as PostgreSQL check their folder, and SQLite creates files beside a database. */
export async function folderRights(
  staged: string,
  { isWhole }: UnkeptData,
  names: readonly string[],
): Promise<(folder: string) => Promise<void>> {
  const { uid, gid, mode } = await lstat(join(staged, isWhole ? '.' : (names[0] ?? '.')));
  return async (folder) => {
    if (isWhole) await chmod(folder, mode);
    if (mayChangeOwners()) await chown(folder, uid, gid);
  };
}
