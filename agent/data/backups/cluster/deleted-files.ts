import { lstatSync } from 'node:fs';
import { lstat, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFileSystem } from '../../../../outside/replace.ts';
import { databaseOf, isVacant, wholeKind } from '../../../../src/lib/restores/files-together.ts';
import type { VolumeId } from '../../../../src/ids.ts';
import { scheduledCopy } from '../../../../src/ledger/backups/copies.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { disarm } from '../../../lib/archives/folder-tar.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import { filesOf } from '../copies/unpack-copy.ts';
import type { BackupParts } from '../parts.ts';
import { type Restic, withRestic, locateSnapshot } from '../restic/restic.ts';
import { digHoles } from '../restic/old-restic-holes.ts';
import { includeFlag } from '../restic/patterns.ts';
import type { FillFolder } from '../../../../src/interfaces/volumes.ts';

/** An old lock blocks its program. */
const LOCK = /\.(lock|lck|pid)$/;
/** Keeps restic's command line below the kernel's limit. */
const PATHS_MAX = 400;

/** Writes a volume's files, and adds those that only the `earlier` backups have. `onReading` receives each backup as its turn comes. */
export function filesWithDeleted(
  parts: BackupParts,
  volume: VolumeId,
  files: StoredBackup | null,
  earlier: readonly StoredBackup[],
  onReading: (backup: StoredBackup) => unknown,
): FillFolder {
  return async (dir, onBytes, work) => {
    if (files === null) return;
    onReading(files);
    await filesOf(parts, scheduledCopy(files), volume)(dir, onBytes, work);
    for (const each of earlier) {
      onReading(each);
      await addDeletedFiles(parts, each, volume, dir);
    }
  };
}

/** Adds the files of an earlier backup that `into` lacks. It replaces nothing, and follows no symbolic link. */
export async function addDeletedFiles(
  parts: BackupParts,
  earlier: StoredBackup,
  volume: VolumeId,
  into: string,
): Promise<void> {
  const { name, restic: snapshot } = earlier.file;
  await using scratch = await parts.volumes.restores.scratch();
  if (name === null || snapshot === undefined) {
    await filesOf(parts, scheduledCopy(earlier), volume)(scratch.path, () => undefined);
  } else {
    const { repository, id, folder } = locateSnapshot(earlier);
    await withRestic(parts, repository, parts.closing, async (restic) => {
      const args = ['restore', id, '--no-lock', `--target=${scratch.path}`];
      const paths = await missingPaths(restic, id, `/${folder}/`, into);
      for (let at = 0; at < paths.length; at += PATHS_MAX)
        await restic.run([...args, ...paths.slice(at, at + PATHS_MAX).map(includeFlag)]);
    });
    await digHoles(scratch.path);
    await disarm(scratch.path);
  }
  if ((await readdir(scratch.path)).length === 0) return;
  // `into` may outlast a power cut, so it must get only complete files.
  await syncFileSystem(scratch.path);
  await moveMissing(join(scratch.path, snapshot?.folder ?? ''), into);
  await syncFileSystem(into);
}

/** restic lists each folder just before its contents. */
async function missingPaths(
  restic: Restic,
  id: string,
  root: string,
  into: string,
): Promise<readonly string[]> {
  const missing: string[] = [];
  let skipped: string | null = null;
  await restic.list([id, '--no-lock'], ({ path }) => {
    if (!path.startsWith(root) || (skipped !== null && path.startsWith(skipped))) return;
    const found = lstatSync(join(into, path.slice(root.length)), { throwIfNoEntry: false });
    if (found === undefined) missing.push(path);
    if (found?.isDirectory() !== true) skipped = `${path}/`;
  });
  return missing;
}

/** Names stay bytes, because they need not be UTF-8. */
async function moveMissing(from: Buffer | string, into: Buffer | string): Promise<void> {
  const present = new Set(await readdir(into, 'latin1'));
  if (wholeKind(String(into), (name) => present.has(name)) !== null && !isVacant(present)) return;
  const entries = await readdir(from, { withFileTypes: true, encoding: 'buffer' });
  const saved = new Set(entries.map(({ name }) => name.toString('latin1')));
  // A database comes after its journals, so that a repeat brings those too.
  for (const entry of entries.sort((a, b) => b.name.length - a.name.length)) {
    const name = entry.name.toString('latin1');
    const database = databaseOf(name);
    const isUnfit = LOCK.test(name) || (database !== null && (present.has(database) || !saved.has(database)));
    const below = (folder: Buffer | string): Buffer =>
      Buffer.concat([Buffer.from(folder), Buffer.from('/'), entry.name]);
    const found = await unlessMissing(lstat(below(into)));
    if (found === null && !isUnfit) await rename(below(from), below(into));
    else if (found?.isDirectory() === true && entry.isDirectory())
      await moveMissing(below(from), below(into));
  }
}
