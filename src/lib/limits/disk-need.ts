import type { DiskFact } from '../../facts.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';

/**
 * Free space reserved so that the ledger can always be written. Slugs and sources that would leave less are rejected.
 */
export const FLOOR_MIB = 512;
/** Typical ratio of unpacked to packed size for text and code. A slug is stored in both forms. */
const UNPACKED_TIMES = 3;

/** Free MiB that a peer needs to take a slug that it does not hold yet. */
export function diskNeedMiB({ bytes, layers = [] }: Pick<SlugRef, 'bytes' | 'layers'>): number {
  const packed = layers.reduce((sum, layer) => sum + layer.bytes, bytes);
  return FLOOR_MIB + Math.ceil((packed * (1 + UNPACKED_TIMES)) / 1024 ** 2);
}

/** Whether the disk has little or no room for blobs. The margin covers a slug, and the lag of facts. */
export function isCramped(disk: DiskFact | undefined): boolean {
  return disk !== undefined && disk.freeMiB < 1.5 * FLOOR_MIB;
}

/** Why the disk accepts no new data (`is full`, `is read-only`), or null if it is healthy. */
export function diskTrouble(disk: DiskFact | undefined): string | null {
  return disk?.trouble === undefined ? null : `is ${disk.trouble}`;
}

/** The same for work that needs no volume. */
export function dataDiskTrouble(disk: DiskFact | undefined): string | null {
  return disk?.isVolumesOnly === true ? null : diskTrouble(disk);
}

export function lacksDataDirectory(disk: DiskFact | undefined): boolean {
  return disk?.trouble === 'missing' && disk.isVolumesOnly !== true;
}

export function volumeRoomMiB({ volumesFreeMiB, freeMiB }: DiskFact): number {
  return volumesFreeMiB ?? freeMiB;
}
