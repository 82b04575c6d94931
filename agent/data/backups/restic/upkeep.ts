import {
  isRepositoryInUse,
  mayPruneLater,
  nextCheck,
  snapshotsIn,
} from '../../../../src/data/backups/restic-rules.ts';
import { explain } from '../../../../src/errors.ts';
import { BACKUP_ERROR_LENGTH_MAX } from '../../../../src/ledger/backups/backup-bodies.ts';
import { backupRunsOf } from '../../../../src/ledger/backups/backup-duties.ts';
import { isOfficeTarget } from '../../../../src/ledger/backups/backup-sites.ts';
import { shortBackupId } from '../../../../src/ledger/backups/describe-backup.ts';
import { pointSchedules } from '../../../../src/ledger/backups/point-schedules.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { type BackupParts, isReadOnly } from '../parts.ts';
import { openFiles } from './open-files.ts';
import type { Repository, RepositoryFiles } from './repository-files.ts';
import { type Restic, withRestic } from './restic.ts';
import { RepositoryLocked } from './run-restic.ts';
import { freeBytesOf } from '../../../lib/files/keep-room.ts';
import { isSpared } from '../../../../src/ledger/backups/spared-targets.ts';

/** Bounds the traffic of one prune. The next one continues. */
const REPACK_BYTES_MAX = 2 * 1024 ** 3;
const REPACK_ROOM_BYTES_MIN = 16 * 1024 ** 2;
/** For restic 0.12, zero means no limit. */
const NO_REPACK = '--max-repack-size=1';

/** Names the notes on complete snapshots that wait for the rest of a backup of the cluster. */
export function pendingNotes(repository: string): string {
  return `${repository}.pending`;
}

/** Removes snapshots that this host wrote but never recorded. They may be inconsistent. */
export async function removeUnrecorded(
  { localPeer, resticWorkspace }: BackupParts,
  name: string,
  files: RepositoryFiles,
  notes: string = name,
  spared: string | null = null,
): Promise<void> {
  const noted = await resticWorkspace.noted(notes, 'snapshots');
  if (resticWorkspace.isShared(name)) return;
  const recorded = new Set(
    snapshotsIn(localPeer.view(), name).map(({ file }) => `snapshots/${file?.sha256}`),
  );
  for (const file of noted) {
    if (file === `snapshots/${spared}`) continue;
    if (!recorded.has(file)) await files.remove(file);
    await resticWorkspace.dropNote(notes, file);
  }
}

/**
 * Deletes data that no snapshot needs, or the whole repository once nothing uses it.
 * @param recorded the op that says so, if it is still being written
 * @returns the failure, which loses only space, or null
 */
export async function freeSpace(
  parts: BackupParts,
  repository: Repository,
  recorded?: Promise<unknown>,
): Promise<unknown> {
  const { localPeer, closing, log } = parts;
  if (isReadOnly(parts, repository.target)) return null;
  try {
    const files = openFiles(parts, repository, closing);
    const isEmpty = (await files.list('snapshots')).length === 0;
    if (isEmpty && (await files.size('config')) === null) return null;
    // This fails while a backup holds its lock.
    await withRestic(parts, repository, closing, (restic) => prune(parts, restic));
    await recorded;
    if (!isRepositoryInUse(localPeer.view(), repository.name) && (await files.list('snapshots')).length === 0)
      await files.destroy();
    return null;
  } catch (err) {
    log.warn({ repository: repository.name, err }, 'failed to prune a restic repository');
    return err;
  }
}

/** After a backup: checks the repository if that is due, prunes it, and records what was found. */
export async function keepUp(
  parts: BackupParts,
  schedule: string,
  repository: Repository,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, resticWorkspace } = parts;
  const { name } = repository;
  const { subset, passed } = nextCheck(localPeer.view(), schedule, name, Date.now());
  let error: string | null = null;
  try {
    await withRestic(parts, repository, signal, async (restic) => {
      const stored = new Set((await restic.files.list('snapshots')).map((each) => each.name));
      // The snapshots of restore points come and go meanwhile, and a restored ledger lists some that have expired.
      const ofPoints = new Set(pointSchedules(localPeer.view().backups).map(({ id }) => id));
      const missing = snapshotsIn(localPeer.view(), name).filter(
        (run) =>
          run.missing === undefined && !ofPoints.has(run.schedule) && !stored.has(run.file?.sha256 ?? ''),
      );
      const mayPrune = !isSpared(localPeer.view(), repository.target);
      // restic repacks every small file that has lost a part. After each backup, that would outweigh a site's changes.
      if (subset === null && isOfficeTarget(repository.target)) await restic.run(['prune', NO_REPACK]);
      else if (mayPrune && (subset !== null || !(await mayWait(parts, schedule, restic))))
        await prune(parts, restic);
      if (missing.length > 0)
        throw new Error(
          `The repository lacks these backups: ${[...new Set(missing.map(shortBackupId))].join(', ')}`,
        );
      if (subset !== null)
        await restic.run([
          'check',
          `--read-data-subset=${subset}`,
          `--cache-dir=${resticWorkspace.temporary}`,
        ]);
    });
    if (subset === null) return;
  } catch (cause) {
    if (signal.aborted || cause instanceof RepositoryLocked) return;
    // A disk that was unmounted during the check is not damaged.
    const [state] = await Promise.allSettled([openFiles(parts, repository, signal).probe()]);
    if (state.status === 'rejected') return;
    error = explain(cause).slice(0, BACKUP_ERROR_LENGTH_MAX);
  }
  const check = {
    schedule,
    repository: name,
    at: Date.now(),
    passed: error === null ? passed + 1 : passed,
    error,
  };
  await localPeer.command({ type: 'restic.check', check }, BY_KITH);
}

async function mayWait({ localPeer }: BackupParts, schedule: string, restic: Restic): Promise<boolean> {
  const { roomBytes } = await restic.files.probe();
  return mayPruneLater(backupRunsOf(localPeer.view(), schedule), roomBytes);
}

/** Without room, a first pass deletes only the files that are wholly unused. That may make room to repack the others. */
async function prune({ dir }: BackupParts, restic: Restic): Promise<void> {
  const room = async (): Promise<number> =>
    Math.min((await restic.files.probe()).roomBytes ?? Infinity, await freeBytesOf(dir.path));
  if ((await room()) < REPACK_ROOM_BYTES_MIN) await restic.run(['prune', NO_REPACK, '--no-cache']);
  const bytes = await room();
  if (bytes >= REPACK_ROOM_BYTES_MIN)
    await restic.run(['prune', `--max-repack-size=${Math.floor(Math.min(REPACK_BYTES_MAX, bytes / 2))}`]);
}
