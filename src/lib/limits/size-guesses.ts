/* Sizes that cost nothing, for a volume that its host cannot measure. */
import type { DiskFact } from '../../facts.ts';
import { snapshotsOf } from '../../ledger/backups/snapshots.ts';
import { storedBackups } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

/** A first archive is assumed to shrink this well, so that a guess rarely refuses one that fits. */
export const COMPRESSION_MAX = 10;

/** What restic counted in the volume's newest snapshot. One that a restore found has no count. */
export function snapshotSize(view: View, { app, volume }: OwnedVolume): number | null {
  for (const stored of storedBackups(view)) {
    const { subject } = stored.schedule;
    const isOwn = subject.type === 'volume' && subject.app === app.id && subject.name === volume.name;
    const file = (isOwn ? stored : snapshotsOf(stored, volume.id)[0])?.file;
    if (file?.restic !== undefined && file.bytes > 0) return file.bytes;
  }
  return null;
}

/** No volume is larger than all that the disk of its host's volumes holds. */
export function usedOnVolumesDisk(disk: DiskFact): number {
  return ((disk.volumesTotalMiB ?? disk.totalMiB) - (disk.volumesFreeMiB ?? disk.freeMiB)) * 1024 ** 2;
}
