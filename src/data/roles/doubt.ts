import type { Roles } from '../../ledger/volumes/roles-types.ts';
import type { Doubt } from '../../lib/reports/replica.ts';
import { sparing, swapped } from './changes.ts';
import { confirmedOf } from './confirmed.ts';
import type { RolesState, SeatDyno } from './roles-state.ts';
import { BOOT_MS } from './timing.ts';

/** Why this peer's copy may lack acknowledged writes. */
export function ownDoubt(state: RolesState): Doubt | null {
  const { seen, isWhole } = state.server;
  if ('position' in seen && seen.position < confirmedOf(state)) return 'behind';
  return isWhole ? null : 'restarted';
}

/** The same for the other copy, whose peer may know a lower confirmed position. */
export function doubtAbout({ replica }: SeatDyno, confirmed: number): Doubt | null {
  return (replica?.position ?? Infinity) < confirmed ? 'behind' : (replica?.doubt ?? null);
}

/**
 * Promotes the follower of a primary that has failed for `failedMs`. A follower that has restarted first gives the
 * primary time to return, and then spares its copy.
 */
export function failedOver(roles: Roles, doubt: Doubt | null, failedMs: number): Roles | null {
  const next = swapped(roles, 'failover');
  if (next === null || doubt === null) return next;
  return doubt === 'restarted' && failedMs >= BOOT_MS ? sparing(next, next.follower) : null;
}
