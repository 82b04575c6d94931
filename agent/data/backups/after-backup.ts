import { awaitsPoint } from '../../../src/data/backups/restic-rules.ts';
import { expiredOfSchedule } from '../../../src/data/backups/retention.ts';
import { explain } from '../../../src/errors.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { repositoryOfFile } from '../../../src/ledger/backups/snapshots.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { destroyBackup } from './backup-files.ts';
import type { BackupParts } from './parts.ts';
import { openFiles } from './restic/open-files.ts';
import type { Repository } from './restic/repository-files.ts';
import { freeSpace, keepUp, removeUnrecorded, pendingNotes } from './restic/upkeep.ts';
import { shortBackupId } from '../../../src/ledger/backups/describe-backup.ts';
import { isSpared } from '../../../src/ledger/backups/spared-targets.ts';

export async function removeExpired(
  parts: BackupParts,
  schedule: BackupSchedule,
  hasTarget: boolean,
): Promise<void> {
  const { localPeer, setbacks, log } = parts;
  const work = { kind: 'prune', key: `prune/${schedule.id}/backups` } as const;
  let failure: string | null = null;
  // A record of a failure, or a backup that stayed on a host, is not in the target.
  const expired = expiredOfSchedule(localPeer.view(), schedule).filter(
    ({ file }) => file?.name == null || !isSpared(localPeer.view(), schedule.target),
  );
  const restores = expired.length === 0 ? [] : await parts.volumes.runningRestores();
  for (const run of expired) {
    const { id, file } = run;
    // Each batch of a restore opens the snapshot anew. The next run deletes it.
    if (restores.some(({ backup }) => backup === shortBackupId(run))) continue;
    try {
      if (file === null) await localPeer.command({ type: 'backup.forget', run: id }, BY_KITH);
      else if (hasTarget || file.name === null)
        await destroyBackup(
          parts,
          { schedule, run, file },
          { isPrunedLater: repositoryOfFile(file) === schedule.repository },
        );
    } catch (err) {
      log.warn({ schedule: schedule.id, file: file?.name, err }, 'failed to delete an old backup');
      failure = explain(err);
    }
  }
  if (failure !== null) setbacks.failed(work, failure);
  else if (hasTarget) setbacks.succeeded(work);
}

/** What a failed run has sent stays for the next attempt, unless it was cancelled or has filled the target. */
export async function tidyRepository(
  parts: BackupParts,
  schedule: string,
  repository: Repository,
  {
    error,
    hasFile,
    signal,
  }: { readonly error: string | null; readonly hasFile: boolean; readonly signal: AbortSignal },
): Promise<void> {
  const work = { kind: 'prune', key: `prune/${schedule}/backup data` } as const;
  try {
    const { name } = repository;
    const files = openFiles(parts, repository, parts.closing);
    // At a backup site, a prune frees nothing for a week, and an unfinished volume may have taken longer than that to send.
    const keepsSent = repository.target.type === 'site' && error !== null;
    const isGivenUp = signal.aborted || (!keepsSent && /no space left/i.test(error ?? ''));
    await removeUnrecorded(parts, name, files);
    // After a crash, the newest archive of the cluster may name snapshots that the ledger lacks.
    if (hasFile || isGivenUp) await removeUnrecorded(parts, name, files, pendingNotes(name));
    if (hasFile && awaitsPoint(parts.localPeer.view(), name, Date.now())) return;
    if (hasFile && !keepsSent) await keepUp(parts, schedule, repository, signal);
    else if (isGivenUp && !isSpared(parts.localPeer.view(), repository.target))
      await freeSpace(parts, repository);
    parts.setbacks.succeeded(work);
  } catch (err) {
    parts.log.warn({ schedule, err }, 'failed to tidy a restic repository');
    // A failed backup has its own alarm.
    if (error === null) parts.setbacks.failed(work, explain(err));
  }
}
