import type { WantedSlot } from '../placement/types.ts';

/** Whether the slot's dyno runs only under a guard; see `src/leases/lease.ts`. */
export function needsLease({ singleton, volumes }: WantedSlot): boolean {
  return singleton === true || volumes.some(({ isLeased }) => isLeased === true);
}
