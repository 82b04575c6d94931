import { createReadStream } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { journalNames, SQLITE } from '../../../../src/lib/restores/files-together.ts';
import type { VolumeId } from '../../../../src/ids.ts';
import type { DataSource } from '../../../../src/interfaces/backups.ts';
import type { FillFolder, Origin } from '../../../../src/interfaces/volumes.ts';
import { notInBackup, PathAbsent, unpackArchive } from '../../lib/volume-tar.ts';
import { entryIn } from '../../lib/entry-in.ts';
import { hasJournal, isDatabase } from '../../lib/must-stand-alone.ts';
import type { BackupParts } from '../parts.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { readCopy, snapshotIn } from './read-copy.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';
import { isTarSnapshot } from '../restic/tar-snapshot.ts';

/** Writes a volume's files straight from any copy. With `path`, it writes at least that file or folder. */
export function filesOf(
  parts: BackupParts,
  source: DataSource,
  volume: VolumeId | null,
  path: string | null = null,
): FillFolder {
  return async (into, onBytes, work) => {
    const snapshot = snapshotIn(source, volume);
    if (snapshot !== undefined) return restoreSnapshot(parts, snapshot, { into, path, onBytes, work });
    try {
      await unpackArchive(readCopy(parts, source, volume), into, onBytes, path);
    } catch (error) {
      // tar stores a file with several names under the first, which may be outside the path.
      if (path === null || !String(error).includes('Cannot hard link')) throw error;
      await removeTree(into);
      await mkdir(into);
      await unpackArchive(readCopy(parts, source, volume), into, onBytes);
    }
  };
}

/** Names a copy for the restore that reads it. Only the restore of a restic snapshot of files can continue after a failure. */
export function originOf(source: DataSource, volume: VolumeId): Origin {
  const stored = snapshotIn(source, volume);
  const snapshot = stored === undefined || isTarSnapshot(stored) ? null : stored.file.sha256;
  return { backup: 'id' in source ? source.id : null, snapshot };
}

/** Writes one file or folder, and returns the paths that belong together: a SQLite database has its journals. */
export function pathOf(
  parts: BackupParts,
  source: DataSource,
  volume: VolumeId | null,
  path: string,
): FillFolder<readonly string[]> {
  return async (dir, onBytes) => {
    // Each reading of a mirror has another instant, so it is read only once.
    const isWhole = source.kind === 'live';
    await filesOf(parts, source, volume, isWhole ? null : path)(dir, onBytes);
    const needsJournals =
      !isWhole && ((await pathsWith(dir, path)).length > 1 || (await isDatabase(dir, path)));
    for (const journal of needsJournals ? SQLITE.journals.map((suffix) => path + suffix) : []) {
      await using extra = await parts.volumes.restores.scratch();
      await filesOf(
        parts,
        source,
        volume,
        journal,
      )(extra.path, onBytes).catch((error: unknown) => {
        if (!(error instanceof PathAbsent)) throw error;
      });
      if ((await entryIn(extra.path, journal)).tag === 'found')
        await rename(join(extra.path, journal), join(dir, journal));
    }
    return await pathsWith(dir, path);
  };
}

/** The paths that a restore must replace together with the one that was unpacked in `dir`. */
export async function pathsWith(dir: string, path: string): Promise<readonly string[]> {
  const entry = await entryIn(dir, path);
  if (entry.tag !== 'found') throw notInBackup(path);
  if (!entry.stats.isFile()) return [path];
  const head = await text(createReadStream(join(dir, path), { end: SQLITE.magic.length - 1 }));
  return head === SQLITE.magic || (await hasJournal(dir, path)) ? [path, ...journalNames(path)] : [path];
}
