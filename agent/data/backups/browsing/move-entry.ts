/*
 * Renaming, deleting and undeleting are each one rename that replaces nothing. So they take no room, are as quick for
 * a terabyte as for a byte, and a kill leaves the entry whole under one of its two names. Paths are raw.
 */
import { lstatSync, renameSync } from 'node:fs';
import { type FileHandle, rmdir } from 'node:fs/promises';
import { syncFolder } from '../../../../outside/replace.ts';
import { shownOf, splitPath } from '../../../../src/api/files/raw-path.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { parentsOf } from '../../lib/entry-in.ts';
import { pathIn, pathOf } from '../../lib/volume-files/handles.ts';
import { systemCall, unless } from '../../../lib/files/system-calls.ts';
import { ANY_TYPE, journalsOf, pin } from './disk-files.ts';
import { mustStandAlone } from '../../lib/must-stand-alone.ts';
import { inTrash, makeWrappers } from './trash-wrappers.ts';
import type { WriteTarget } from './write-file.ts';

type Place = { readonly root: string; readonly path: string };

const RENAME_NOREPLACE = 1;

export async function renameEntry(target: WriteTarget, path: string, to: string): Promise<void> {
  const { root } = target;
  if (to.startsWith(`${path}/`))
    throw new PlatformError('invalid_params', `Cannot move "${shownOf(path)}" into itself`);
  await mustSpareDatabases(target, path, 'rename');
  await mustSpareDatabases(target, to, 'create');
  await move(target, { root, path }, { root, path: to });
}

/** @param trash a new folder in the trash */
export async function deleteEntry(target: WriteTarget, path: string, trash: string): Promise<void> {
  await mustSpareDatabases(target, path, 'delete');
  try {
    await makeWrappers(trash, path);
    await move(target, { root: target.root, path }, { root: trash, path });
  } catch (error) {
    await dropEmptyWrappers(trash, path);
    throw error;
  }
}

export async function undeleteEntry(target: WriteTarget, path: string, trash: string): Promise<void> {
  await mustSpareDatabases(target, path, 'restore');
  await mustSpareDatabases({ ...target, root: trash }, path, 'restore');
  await move(target, { root: trash, path }, { root: target.root, path });
  await dropEmptyWrappers(trash, path);
}

async function move(target: WriteTarget, from: Place, to: Place): Promise<void> {
  const [old, next] = [splitPath(from.path), splitPath(to.path)];
  await (await pin(from.root, from.path, ANY_TYPE)).close();
  await using oldFolder = await pin(from.root, old.parent, ['folder']);
  await using newFolder = await pin(to.root, next.parent, ['folder']);
  await target.whileThawed(async () => {
    // Nothing is awaited here, so no hold or move comes between the check and the rename.
    target.mustBeWriter();
    if (renameIfFree(oldFolder, old.name, newFolder, next.name)) return;
    throw new PlatformError('conflict', `"${shownOf(to.path)}" already exists`, {
      hint: 'Nothing was changed. Rename or delete that one first',
    });
  });
  await syncFolder(pathOf(newFolder.fd));
  await syncFolder(pathOf(oldFolder.fd));
}

/** The kernel does the check, because the app may take the name at any moment. */
function renameIfFree(from: FileHandle, name: string, to: FileHandle, newName: string): boolean {
  const bytesOf = (raw: string): Buffer => Buffer.from(`${raw}\0`, 'latin1');
  const status = unless(['EEXIST', 'EINVAL', 'ENOSYS'], () =>
    systemCall('renameat2', from.fd, bytesOf(name), to.fd, bytesOf(newName), RENAME_NOREPLACE),
  );
  if (status !== null) return true;
  if (lstatSync(pathIn(to.fd, newName), { throwIfNoEntry: false }) !== undefined) return false;
  // NFS and older ZFS lack the flag.
  renameSync(pathIn(from.fd, name), pathIn(to.fd, newName));
  return true;
}

async function mustSpareDatabases(
  { root, mustBeWriter }: WriteTarget,
  path: string,
  verb: string,
): Promise<void> {
  mustBeWriter();
  const { parent, name } = splitPath(path);
  await using folder = await pin(root, parent, ['folder']);
  await mustStandAlone(root, shownOf(path), verb, false);
  const [journal] = await journalsOf(folder, name);
  if (journal === undefined) return;
  throw new PlatformError(
    'conflict',
    `Cannot ${verb} "${shownOf(path)}": SQLite keeps a part of that database in "${shownOf(journal)}"`,
    { hint: 'Stop the app first. If that file stays, use the console' },
  );
}

/** A folder that is not empty stays, and expires with the trash. */
async function dropEmptyWrappers(trash: string, path: string): Promise<void> {
  for (const folder of ['', ...parentsOf(path)].reverse())
    await rmdir(inTrash(trash, folder)).catch(() => undefined);
}
