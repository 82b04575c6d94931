import type { SlotVolume, WantedSlot } from '../../dynos/placement/types.ts';

/** Whether the slot's dyno may have to wait for a lease; see `src/dynos/leases/lease.ts`. */
export function needsLease({ singleton, volumes }: WantedSlot): boolean {
  return singleton === true || volumes.some(({ isLeased }) => isLeased === true);
}

/** Whether the slot's dyno runs under a guard, which can enforce a lease at any time. */
export function needsGuard({ singleton, volumes }: WantedSlot): boolean {
  return singleton === true || volumes.some(hasGuard);
}

export function hasGuard({ isGuarded, isLeased }: Pick<SlotVolume, 'isGuarded' | 'isLeased'>): boolean {
  return isGuarded === true || isLeased === true;
}
