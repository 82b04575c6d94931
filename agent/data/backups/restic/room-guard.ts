import type { BackupTarget } from '../../../../src/ledger/backups/backup-types.ts';
import type { BackupJob } from '../running-backups.ts';
import { mustFit } from '../must-fit.ts';
import type { RepositoryFiles } from './repository-files.ts';

/** What a backup leaves free, because a prune writes before it deletes. */
const SPARE_BYTES = 32 * 1024 ** 2;

/** Throws `disk_full` if the target is full already. Returns the check for each file that the backup writes. */
export function guardRoom(
  files: RepositoryFiles,
  roomBytes: number | null,
  target: BackupTarget,
  job: BackupJob,
): (file: string, bytes: number) => Promise<void> {
  mustFit(roomBytes, SPARE_BYTES, target);
  return async (file, bytes) => {
    if (roomBytes !== null && file.startsWith('data/'))
      mustFit((await files.probe()).roomBytes, bytes + SPARE_BYTES + (job.sparedBytes ?? 0), target);
  };
}
