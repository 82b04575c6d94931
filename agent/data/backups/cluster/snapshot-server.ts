import type { AppVolume } from '../../../../src/data/backups/obstacles.ts';
import { snapshotShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import type { BackupSchedule, Snapshot } from '../../../../src/ledger/backups/backup-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { askBackupPeer } from '../backup-service.ts';
import { type BackupParts, RESTIC_MS } from '../parts.ts';
import type { Repository } from '../restic/repository-files.ts';
import { makeTarSnapshot } from '../restic/tar-snapshot.ts';
import type { BackupJob } from '../running-backups.ts';

/** Lets a database server's host stream it into the repository. After null, the caller must pack it instead. */
export async function snapshotServer(
  parts: BackupParts,
  schedule: BackupSchedule,
  repository: Repository,
  { app, volume }: AppVolume,
  job: BackupJob,
): Promise<Snapshot | null> {
  const { localPeer, log } = parts;
  const [peer, ref] = [writerOf(volume), { app: app.id, volume: volume.id }];
  const asked = {
    do: 'snapshot-server',
    schedule: schedule.id,
    repository: repository.name,
    ...ref,
  } as const;
  try {
    const made = await (peer === localPeer.self
      ? makeTarSnapshot(parts, repository, ref, job)
      : askBackupPeer(parts, peer, asked, snapshotShape.nullable(), RESTIC_MS));
    return made && { ...made, at: Date.now() };
  } catch (err) {
    job.signal.throwIfAborted();
    // A slow target can outlast the server's WAL, and the primary can change hosts.
    log.warn(
      { volume: volume.id, err },
      'failed to stream a database server into restic, so it is packed first',
    );
    return null;
  }
}
