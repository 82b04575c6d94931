import { sizeOf } from '../../../../src/dyno-sizes.ts';
import { limitsIn, type LimitFields } from '../../dynos/limits.ts';

/** A process type's memory quota, if it has one, and the Compose keys for its limits. */
export function limitKeys(
  settings: LimitFields,
  size: string,
): { readonly quotaMiB: number | null; readonly keys: object } {
  const limits = limitsIn(settings, size);
  if (limits === null) {
    const quotaMiB = sizeOf(size).memoryMiB;
    // Kith also kills a dyno at twice its quota.
    return { quotaMiB, keys: { mem_limit: `${2 * quotaMiB}m` } };
  }
  const { memoryMiB, reservedMiB, cpus, pids } = limits;
  const keys = {
    ...(memoryMiB !== null && { mem_limit: `${memoryMiB}m` }),
    ...(reservedMiB > 0 && { mem_reservation: `${reservedMiB}m` }),
    ...(cpus !== null && { cpus }),
    ...(pids !== null && { pids_limit: pids }),
  };
  return { quotaMiB: memoryMiB, keys };
}
