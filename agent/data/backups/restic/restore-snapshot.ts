import { chmod, lstat, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFileSystem } from '../../../../outside/replace.ts';
import { disarm } from '../../../lib/archives/folder-tar.ts';
import { notInBackup, unpackArchive } from '../../lib/volume-tar.ts';
import { RoomKeeper } from '../../../lib/files/keep-room.ts';
import type { BackupParts } from '../parts.ts';
import { type Restic, type StoredSnapshot, withRestic, locateSnapshot } from './restic.ts';
import { ResticDamage } from './run-restic.ts';
import { isTarSnapshot, readTarSnapshot } from './tar-snapshot.ts';

const VERSION_WITH_SPARSE = 15;

export type SnapshotRestore = {
  /** An empty folder on the data disk. The volume's root takes its place. */
  readonly into: string;
  /** The only file or folder to restore, relative to the volume's root. */
  readonly path: string | null;
  /** Limits a restore without `path` to these. One that the backup lacks is skipped. */
  readonly only?: readonly string[];
  /** Receives the total bytes fetched so far. */
  readonly onBytes?: ((bytes: number) => void) | undefined;
};

/** Restores a restic backup on this host, and syncs it to disk. It may take days, and fails only if it stalls. */
export async function restoreSnapshot(
  parts: BackupParts,
  backup: StoredSnapshot,
  { into, path, only = [], onBytes }: SnapshotRestore,
): Promise<void> {
  if (isTarSnapshot(backup))
    return unpackArchive(readTarSnapshot(parts, backup), into, (bytes) => onBytes?.(bytes), path);
  const { repository, id, folder } = locateSnapshot(backup);
  const wanted = join('/', folder, join('/', path ?? ''));
  let fetched = 0;
  const afterRead = (bytes: number): void => {
    fetched += bytes;
    onBytes?.(fetched);
  };
  const restore = async (restic: Restic, signal: AbortSignal): Promise<void> => {
    const args = ['restore', id, `--target=${into}`];
    if (path !== null) args.push(includeFlag(wanted));
    args.push(...only.map((each) => includeFlag(join('/', folder, each))));
    if (restic.version >= VERSION_WITH_SPARSE) args.push('--sparse');
    try {
      await restic.run(args, { afterRead });
    } catch (error) {
      if (signal.aborted || error instanceof ResticDamage || (await exists(join(into, folder)))) throw error;
      // A full, read-only or locked target must not prevent a restore. restic verifies all that it reads.
      await restic.run([...args, '--no-lock'], { afterRead });
    }
  };
  // Data is compressed and stored once, so the bytes fetched say little about the bytes written.
  await new RoomKeeper(into).watch((full) => {
    const signal = AbortSignal.any([parts.closing, full]);
    return withRestic(parts, repository, signal, (restic) => restore(restic, signal));
  });
  if (!(await exists(join(into, wanted)))) throw notInBackup(path ?? '/');
  await lift(into, folder);
  await disarm(into);
  await syncFileSystem(into);
}

/** restic lists each byte that is not UTF-8 as U+FFFD, and silently skips a pattern that matches nothing. */
export function includeFlag(path: string): string {
  return `--include=${literalPattern(path).replaceAll('\uFFFD', '?')}`;
}

export function literalPattern(path: string): string {
  return path.replaceAll(/[\\*?[]/g, '\\$&');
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
