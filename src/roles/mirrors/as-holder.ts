import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { seatAt } from '../../ledger/volumes/roles.ts';
import { CURRENT_MS } from '../../mirrors/mirror-status.ts';
import { swapped } from '../changes.ts';
import { RESEND_MS } from '../timing.ts';
import type { MirrorTurn } from './mirror-state.ts';

/** A failover loses writes, and no dyno can start before the old leases have ended. An earlier claim would gain nothing. */
const CLAIM_MS = 22_000;
/** The host of a restarting agent still has all writes. */
const RESTART_MS = 60_000;
/** Bounds the loss even if the writer could not record that the mirror fell behind. */
export const TAKEOVER_AGE_MS_MAX = 2 * CURRENT_MS;
/** How long a winner waits for the votes on tied volumes. A move that it has asked for is written long before. */
const HAND_BACK_MS = 5_000;

/** The roles that a peer other than the writer wants next. */
export function holderWish({ state, world, effects, span, every }: MirrorTurn): Roles | null {
  const { roles } = state.votes;
  if (seatAt(roles, world.self) === undefined) return null;
  const verdict = world.verdictOf(world.place.peer);
  const lostMs = span('writer lost', verdict !== 'alive' && world.hasMajority());
  const isDue =
    lostMs >= (verdict === 'restarting' ? RESTART_MS : CLAIM_MS) && world.heldAgeMs() <= TAKEOVER_AGE_MS_MAX;
  const claim = isDue ? world.claim() : 'barred';
  if (roles.primary.peer !== world.self) return claim === 'barred' ? null : swapped(roles, 'failover');
  if (every('take', RESEND_MS, claim === 'won')) effects.push({ tag: 'take' });
  return span('cannot take', claim !== 'won') >= HAND_BACK_MS
    ? swapped({ ...roles, isInSync: true }, 'switch')
    : null;
}
