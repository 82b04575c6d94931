import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { hasLapsed, seatAt } from '../../ledger/volumes/roles.ts';
import { CURRENT_MS } from '../../mirrors/mirror-status.ts';
import { swapped } from '../changes.ts';
import { confirmedOf } from '../confirmed.ts';
import { BOOT_MS, RESEND_MS } from '../timing.ts';
import type { MirrorTurn } from './mirror-state.ts';

/** A failover loses writes, and no dyno can start before the old leases have ended. An earlier claim would gain nothing. */
const CLAIM_MS = 22_000;
/** The host of a restarting agent still has all writes. */
const RESTART_MS = 60_000;
/** Bounds the loss even if the writer could not record that the mirror fell behind. */
export const TAKEOVER_AGE_MS_MAX = 2 * CURRENT_MS;
/** How long a winner waits for the votes on tied volumes. A move that it has asked for is written long before. */
const HAND_BACK_MS = 5_000;
/** A disk that is full for a moment causes no failover. */
const TROUBLE_MS = 4_000;
/** How long a winner waits for the last writes on a bad disk. */
const LAST_ROUND_MS = 15_000;
/** How long a newer mirror that may not take over holds up the copying. */
const KEEP_MS = 20_000;
const APPLY_AGAIN_MS = 60_000;

/** The roles that a peer other than the writer wants next. */
export function holderWish(turn: MirrorTurn): Roles | null {
  const { state, world, effects, span, every } = turn;
  const { roles } = state.votes;
  if (seatAt(roles, world.self) === undefined) return null;
  if (every('keep', RESEND_MS, span('stranded', isStranded(turn)) >= KEEP_MS)) effects.push({ tag: 'keep' });
  // Damage that showed only after the move would send one tied volume back, and leave the others here.
  if (every('apply', APPLY_AGAIN_MS, mayClaimSoon(turn))) effects.push({ tag: 'apply' });
  const [isLost, isUnable] = [isWriterLost(turn), isWriterUnable(turn)];
  const isAble = world.troubleOf(world.self) === undefined && world.heldPosition() >= confirmedOf(state);
  const claim = (isLost || isUnable) && isAble ? world.claim() : 'barred';
  if (roles.primary.peer !== world.self) return claim === 'barred' ? null : swapped(roles, 'failover');
  if (every('take', RESEND_MS, claim === 'won' && (isLost || isLastRoundOver(turn))))
    effects.push({ tag: 'take' });
  return span('cannot take', claim !== 'won') >= HAND_BACK_MS
    ? swapped({ ...roles, isInSync: true }, 'switch')
    : null;
}

function mayClaimSoon({ state, world }: MirrorTurn): boolean {
  if (!state.votes.roles.isInSync || world.troubleOf(world.self) !== undefined) return false;
  const { peer } = world.place;
  return world.verdictOf(peer) !== 'alive' || world.troubleOf(peer) !== undefined || world.isWriterBehind();
}

/** The app has run on older files for too long to go back. With `auto`, the volume gets a new mirror unattended. */
function isStranded({ state, world }: MirrorTurn): boolean {
  const { isInSync, primary } = state.votes.roles;
  if (isInSync || primary.peer === world.self || world.wish.failover !== 'auto') return false;
  return (
    world.verdictOf(primary.peer) === 'alive' &&
    world.troubleOf(primary.peer) === undefined &&
    world.isWriterBehind()
  );
}

function isWriterLost(turn: MirrorTurn): boolean {
  const { world, span } = turn;
  const verdict = world.verdictOf(world.place.peer);
  const awayMs = span('writer away', verdict !== 'alive');
  const seenMs = span('writer lost', awayMs >= 0, awayMs >= 0 && world.hasMajority());
  if (seenMs < 0 || !world.hasMajority()) return false;
  // Tied volumes count separately. The first would hand back for good if the others were a few seconds late.
  const lostMs = world.claim() === 'begun' ? Infinity : seenMs;
  if (lostMs < (verdict === 'restarting' ? RESTART_MS : CLAIM_MS)) return false;
  const ageMs = world.heldAgeMs();
  if (ageMs !== null && ageMs <= TAKEOVER_AGE_MS_MAX && !world.isHeldDamaged()) return true;
  // After a power cut, or if the mirror is damaged, the writer gets time to boot.
  // Only the roles can then show that the mirror was current.
  return lostMs >= BOOT_MS && (ageMs ?? 0) - awayMs <= TAKEOVER_AGE_MS_MAX && wasCurrent(turn);
}

/** The writer lives, but its disk takes no writes or has lost some. */
function isWriterUnable(turn: MirrorTurn): boolean {
  const { world, span } = turn;
  const trouble = world.troubleOf(world.place.peer);
  if (
    span('writer unable', (trouble !== undefined || world.isWriterBehind()) && world.hasMajority()) <
    TROUBLE_MS
  )
    return false;
  if (world.isWriterBehind()) return world.heldAgeMs() !== Infinity;
  return (world.heldAgeMs() ?? Infinity) <= TAKEOVER_AGE_MS_MAX && (trouble !== 'full' || world.hasRoom());
}

/** An older writer confirms no position, and would not have recorded a lapse. A winner has passed this test. */
function wasCurrent({ state, world }: MirrorTurn): boolean {
  return (
    state.votes.roles.primary.peer === world.self || (confirmedOf(state) > 0 && !hasLapsed(world.published))
  );
}

/** The new roles stop the writer's dynos. A round that begins after that leaves nothing behind. */
function isLastRoundOver({ world, span }: MirrorTurn): boolean {
  if (world.isWriterBehind() || world.troubleOf(world.place.peer) === 'hung') return true;
  const stoppedMs = span('writer stopped', world.hasWriterStopped());
  return span('last round', true) >= LAST_ROUND_MS || (world.heldAgeMs() ?? Infinity) < stoppedMs;
}
