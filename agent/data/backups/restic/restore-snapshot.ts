import { chmod, lstat, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFileSystem } from '../../../../outside/replace.ts';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import { disarm } from '../../../lib/archives/folder-tar.ts';
import { notInBackup, unpackArchive } from '../../lib/volume-tar.ts';
import { RoomKeeper } from '../../../lib/files/keep-room.ts';
import type { BackupParts } from '../parts.ts';
import { type Restic, type StoredSnapshot, withRestic, locateSnapshot } from './restic.ts';
import { ResticDamage } from './run-restic.ts';
import { isTarSnapshot, readTarSnapshot } from './tar-snapshot.ts';
import { type RunRestore, continueRestore } from './continue-restore.ts';
import type { OnFilled } from '../../../../src/interfaces/volumes.ts';
import { digHoles, VERSION_WITH_SPARSE } from './old-restic-holes.ts';
import { literalPattern, rawArgument } from './patterns.ts';

/** restic gets each path as an argument, and compares every name that it passes with all of them. */
const PATHS_MAX = 400;

export type SnapshotRestore = {
  /** An empty folder on the data disk. The volume's root takes its place. */
  readonly into: string;
  /** The only file or folder to restore, relative to the volume's root. */
  readonly path: string | null;
  /** Limits a restore without `path` to these raw paths. One that the backup lacks is skipped. */
  readonly only?: readonly string[];
  readonly onBytes?: OnFilled | undefined;
  /** See `FillFolder`. Only the restore of a whole volume uses it. */
  readonly work?: string | undefined;
};

/** Restores a restic backup on this host, and syncs it to disk. It may take days, and fails only if it stalls. */
export async function restoreSnapshot(
  parts: BackupParts,
  backup: StoredSnapshot,
  { into, path, only = [], onBytes, work }: SnapshotRestore,
): Promise<void> {
  if (isTarSnapshot(backup))
    return unpackArchive(readTarSnapshot(parts, backup), into, (bytes) => onBytes?.(bytes), path);
  const { repository, id, folder } = locateSnapshot(backup);
  const wanted = join('/', folder, join('/', path ?? ''));
  const continues = work !== undefined && path === null && only.length === 0;
  const restoreWith = async (restic: Restic, signal: AbortSignal): Promise<void> => {
    const restore = restorer(restic, id, signal);
    if (continues) return continueRestore(restic, backup, { into, work, restore, onBytes });
    let fetched = 0;
    const afterRead = (bytes: number): void => {
      fetched += bytes;
      onBytes?.(fetched);
    };
    const flags = (path === null ? only : [rawOf(path)]).map((each) =>
      rawArgument(`--include=${literalPattern(join('/', rawOf(folder), join('/', each)))}`),
    );
    do {
      const args = [`--target=${into}`, ...flags.splice(0, PATHS_MAX)];
      await restore(args, afterRead, async () => !(await exists(join(into, folder))));
    } while (flags.length > 0);
    // The files of `only` are copied once more, with their holes.
    if (restic.version < VERSION_WITH_SPARSE && only.length === 0) await digHoles(into);
  };
  // Data is compressed and stored once, so the bytes fetched say little about the bytes written.
  await new RoomKeeper(continues ? work : into).watch((full) => {
    const signal = AbortSignal.any([parts.closing, full]);
    return withRestic(parts, repository, signal, (restic) => restoreWith(restic, signal));
  });
  if (!continues) {
    if (!(await exists(join(into, wanted)))) throw notInBackup(path ?? '/');
    await lift(into, folder);
  }
  await disarm(into);
  await syncFileSystem(into);
}

function restorer(restic: Restic, id: string, signal: AbortSignal): RunRestore {
  const flags = restic.version >= VERSION_WITH_SPARSE ? ['--sparse'] : [];
  return async (args, afterRead, isUntouched) => {
    const run = (): Promise<void> => restic.run(['restore', id, ...args, ...flags], { afterRead });
    try {
      await run();
    } catch (error) {
      if (signal.aborted || error instanceof ResticDamage || flags.includes('--no-lock')) throw error;
      if (!(await isUntouched())) throw error;
      // A full, read-only or locked target must not prevent a restore. restic verifies all that it reads.
      flags.push('--no-lock');
      await run();
    }
  };
}

/** Replaces a folder by its only child, which has the owner, mode and attributes of the volume's root. */
async function lift(folder: string, child: string): Promise<void> {
  const shell = `${folder}.restic`;
  const { mode } = await lstat(join(folder, child));
  // Only a writable folder can get another parent.
  await chmod(join(folder, child), mode | 0o700);
  await rename(folder, shell);
  await rename(join(shell, child), folder);
  await chmod(folder, mode);
  await rm(shell, { recursive: true });
}

async function exists(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => null)) !== null;
}
