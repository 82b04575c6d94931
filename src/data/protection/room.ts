import { allVolumes, volumesOfSchedule } from '../backups/obstacles.ts';
import type { DiskFact, PeerFacts } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { backupRoomMiB, copyRoomMiB, GROWTH } from '../../lib/limits/disk-reserve.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { liveHost, type Sight } from './sight.ts';
import { snapshotSize, usedOnVolumesDisk } from '../../lib/limits/size-guesses.ts';
import type { View } from '../../ledger/view.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';

type RoomSight = Pick<Sight, 'view' | 'peers' | 'bytesOf' | 'isMeasuring'>;

/** The hosts' free space, less what unfinished first copies and backups will take. */
export class Room {
  readonly #sight: RoomSight;
  readonly #promised = new Map<PeerId, readonly OwnedVolume[]>();

  constructor(sight: RoomSight) {
    const { view, peers } = sight;
    this.#sight = sight;
    for (const owned of allVolumes(view)) {
      if (owned.volume.mirror?.isOn !== true) continue;
      const status = mirrorStatus(peers, owned.volume);
      const peer = status?.peer ?? owned.volume.mirror.peer;
      if (peer !== null && status?.ageSeconds == null) this.promise(peer, [owned]);
    }
    for (const schedule of activeBackupSchedules(view))
      if (schedule.target.type === 'peer' && backupRunsOf(view, schedule.id).length === 0)
        this.promise(schedule.target.peer, volumesOfSchedule(view, schedule));
  }

  fits({ peer, disk }: PeerFacts, volumes: readonly OwnedVolume[], use: 'copy' | 'backup'): boolean {
    if (disk === undefined || disk.trouble !== undefined) return false;
    const needMiB = this.#needMiB([...volumes, ...(this.#promised.get(peer) ?? [])]);
    return needMiB <= (use === 'copy' ? copyRoomMiB(disk) : backupRoomMiB(disk));
  }

  promise(peer: PeerId, volumes: readonly OwnedVolume[]): void {
    this.#promised.set(peer, [...(this.#promised.get(peer) ?? []), ...volumes]);
  }

  /** Completes "… because". */
  whyNone(volumes: readonly OwnedVolume[]): string {
    if (volumes.some((each) => this.#sight.isMeasuring?.(each) === true)) return 'it is still being measured';
    return volumes.some((each) => this.#bytesOf(each) === null)
      ? "it could not be measured, and no running host near it has room for all that its host's disk holds"
      : 'no running host near it has room';
  }

  /** A host's volumes of unknown size count together with all that its disk holds. */
  #needMiB(volumes: readonly OwnedVolume[]): number {
    const bytes = volumes.reduce((sum, each) => sum + (this.#bytesOf(each) ?? 0), 0);
    const hosts = new Set(
      volumes.flatMap((each) => (this.#bytesOf(each) === null ? writerOf(each.volume) : [])),
    );
    const disks = [...hosts].flatMap((peer) => liveHost(this.#sight, peer)?.disk ?? []);
    return disks.reduce((sum, disk) => sum + usedOnVolumesDisk(disk), GROWTH * bytes) / 1024 ** 2;
  }

  #bytesOf(owned: OwnedVolume): number | null {
    const { view, bytesOf, isMeasuring } = this.#sight;
    // A volume is measured again because it may have grown a lot since its snapshot.
    return bytesOf(owned) ?? (isMeasuring?.(owned) === true ? null : snapshotSize(view, owned));
  }
}

/**
 * Whether a schedule's next backup leaves the disk its reserve. The data may have grown since its host was chosen.
 * @param bytes the present size of the volume. Without it, the size of the schedule's last backup counts. A first
 *   backup of unknown size, such as a dump, passes, and its writer must keep out of the reserve
 */
export function fitsNextBackup(
  view: View,
  { id }: BackupSchedule,
  disk: DiskFact,
  bytes: number | null,
): boolean {
  const last = backupRunsOf(view, id).find(({ file }) => file !== null)?.file;
  const added =
    last?.restic === undefined ? (last?.bytes ?? bytes ?? 0) : Math.max(0, (bytes ?? 0) - last.bytes);
  return backupRoomMiB(disk) >= added / 1024 ** 2;
}
