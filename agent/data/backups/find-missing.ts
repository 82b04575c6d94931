import { stat } from 'node:fs/promises';
import { PlatformError } from '../../../src/errors.ts';
import type {
  Absence,
  BackupFile,
  BackupTarget,
  MissingRun,
} from '../../../src/ledger/backups/backup-types.ts';
import { allSnapshots, repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import type { StoredBackup } from '../../../src/ledger/backups/stored-backups.ts';
import { unlessMissing } from '../../lib/files/disk.ts';
import { hasCode } from '../../lib/files/system-calls.ts';
import { DirectoryStorage } from './directory-storage.ts';
import { openStorage } from './open-storage.ts';
import type { BackupParts } from './parts.ts';
import { type BackupStorage, MARKER_NAME } from './storage.ts';

/**
 * The backups whose files a place lacks. It reads only names, writes nothing, and never lists a repository's data.
 * Rejects if the place gives no clear answer. Call it on the place's host.
 */
export async function findMissing(
  parts: BackupParts,
  place: BackupTarget,
  backups: readonly StoredBackup[],
  signal: AbortSignal,
): Promise<readonly MissingRun[]> {
  // With `room`, a directory answers without its marker, which a copy may lack.
  const storage =
    place.type === 'directory'
      ? new DirectoryStorage(place.path, { room: () => Promise.resolve(null) })
      : openStorage(parts, place, signal);
  const has = lookUpIn(storage, place.type !== 'directory' && place.type !== 'peer');
  const missing: MissingRun[] = [];
  for (const { run, file } of backups) {
    const why = file.name === null ? await absenceOfBlob(parts, file) : await absenceOf(file, has);
    if (why !== null) missing.push({ id: run.id, why });
  }
  const isAway = missing.length > 0 && place.type === 'directory' && !(await has(MARKER_NAME));
  return isAway ? missing.map(({ id }) => ({ id, why: 'away' })) : missing;
}

async function absenceOfBlob({ blobs }: BackupParts, { sha256 }: BackupFile): Promise<Absence | null> {
  return blobs.has(sha256) && (await unlessMissing(stat(blobs.path(sha256)))) !== null ? null : 'file';
}

async function absenceOf(file: BackupFile, has: (path: string) => Promise<boolean>): Promise<Absence | null> {
  const repository = repositoryOfFile(file);
  if (file.restic === undefined && !(await has(file.name ?? ''))) return 'file';
  if (repository === null) return null;
  if (!(await has(`${repository}/config`))) return 'repository';
  const ids = file.snapshots === undefined ? [file.sha256] : allSnapshots(file.snapshots).map(({ id }) => id);
  for (const id of ids) if (!(await has(`${repository}/snapshots/${id}`))) return 'snapshot';
  return null;
}

/** Each request to a bucket costs, so one listing answers for a whole folder there. */
function lookUpIn(storage: BackupStorage, isRemote: boolean): (path: string) => Promise<boolean> {
  const [listings, answers] = [new Map<string, ReadonlySet<string>>(), new Map<string, boolean>()];
  const isListed = async (path: string): Promise<boolean> => {
    const [top = '', folder, name = top] = path.split('/');
    if (!isRemote || folder === 'config') return false;
    const key = folder === undefined ? '' : top;
    const listed = listings.get(key) ?? new Set(await namesIn(storage, key));
    listings.set(key, listed);
    return listed.has(name);
  };
  return async (path) => {
    // A listing can lag behind a write, so only the file itself shows that it is missing.
    const isThere = answers.get(path) ?? ((await isListed(path)) || (await exists(storage, path)));
    answers.set(path, isThere);
    return isThere;
  };
}

/** An emptied bucket cannot be listed, and some keys may not list. */
async function namesIn(storage: BackupStorage, repository: string): Promise<readonly string[]> {
  try {
    if (repository === '') return [...(await storage.names()).keys()];
    return (await storage.list(repository, 'snapshots')).map(({ name }) => name);
  } catch (error) {
    if (error instanceof PlatformError && error.code === 'invalid_params') return [];
    throw error;
  }
}

async function exists(storage: BackupStorage, path: string): Promise<boolean> {
  try {
    return (await storage.size(path)) !== null;
  } catch (error) {
    if (hasCode(error, ['ENOTDIR'])) return false;
    throw error;
  }
}
