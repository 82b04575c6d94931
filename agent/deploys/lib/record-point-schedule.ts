import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { BY_KITH } from '../../lib/by-kith.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command'>;
  readonly backups: Pick<Backups, 'whyNoRestic'>;
};

/**
 * Prepares a snapshot in the cluster's repository (src/ledger/backups/point-schedules.ts).
 * @returns why none can be made, such as a missing disk, or null
 */
export async function recordPointSchedule(
  { localPeer, backups }: Parts,
  schedule: BackupSchedule,
): Promise<string | null> {
  const obstacle = await backups.whyNoRestic(schedule);
  if (obstacle === null && !localPeer.view().backups.schedules.has(schedule.id))
    await localPeer.command({ type: 'backup.schedule', schedule, isByPolicy: true }, BY_KITH);
  return obstacle;
}
