import type { Roles } from '../../../ledger/volumes/roles-types.ts';
import { hasLapsed, isPledged, seatAt } from '../../../ledger/volumes/roles.ts';
import { CURRENT_MS } from '../../../lib/reports/mirror-status.ts';
import { swapped } from '../changes.ts';
import { confirmedOf } from '../confirmed.ts';
import { BOOT_MS, RESEND_MS } from '../timing.ts';
import type { MirrorState, MirrorTurn } from './mirror-state.ts';
import { FAST_LAG_MS_MAX, WAIT_MS } from '../../live-copies/failover-wait.ts';

/** How long the holder must itself have missed the writer. The pledges end a little later. */
const CLAIM_MS = 22_000;
const PATIENT_CLAIM_MS = WAIT_MS.patient - 20_000;
/** Bounds the loss even if the writer could not record that the mirror fell behind. */
export const TAKEOVER_AGE_MS_MAX = 2 * CURRENT_MS;
/** A dying host may first hang, or return for a moment. The mirror has then aged during an earlier wait. */
const AGED_MS_MAX = TAKEOVER_AGE_MS_MAX + WAIT_MS.patient;
/** How long a winner waits for the votes on tied volumes. A move that it has asked for is written long before. */
const HAND_BACK_MS = 5_000;
/** A disk that is full for a moment causes no failover. */
const TROUBLE_MS = 4_000;
/** How long a winner waits for the last writes on a failing disk, if the volume is fast. */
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
  const [waits, isUnable] = [waitForWriter(turn), isWriterUnable(turn)];
  const isLost = waits === 0;
  const isAble = world.troubleOf(world.self) === undefined && world.heldPosition() >= confirmedOf(state);
  const claim = (waits !== undefined || isUnable) && isAble ? world.claim() : 'barred';
  state.waits = claim === 'barred' ? undefined : waits;
  if (roles.primary.peer !== world.self) {
    const next = claim !== 'barred' && (isLost || isUnable) ? swapped(roles, 'failover') : null;
    return next && { ...next, isEarly: !isLost && !isWriterHung(turn) };
  }
  const isDue = claim === 'won' && (isLost || (isUnable && isLastRoundOver(turn)));
  if (every('take', RESEND_MS, isDue && world.hasFenced())) effects.push({ tag: 'take' });
  // After a restart, a winner needs a moment to hear the others. The roles are of no use to a silent writer.
  const isAway = world.verdictOf(world.place.peer) !== 'alive' && isAble && world.claim() === 'won';
  const isLeaving = world.isLeaving(world.self) && !isAway && !isDue;
  return isLeaving || span('cannot take', claim !== 'won' && !isAway) >= HAND_BACK_MS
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

/** Undefined if the writer is there, or the mirror may not replace it. */
function waitForWriter(turn: MirrorTurn): MirrorState['waits'] {
  const { state, world, span } = turn;
  const { roles } = state.votes;
  const awayMs = span('writer away', world.verdictOf(world.place.peer) !== 'alive');
  if (awayMs < 0 || (!roles.isInSync && roles.primary.peer !== world.self)) return undefined;
  const [ageMs, pledgedMs] = [world.heldAgeMs(), world.pledgedMs(roles)];
  if (awayMs === 0) state.lagMs = (ageMs ?? 0) - (isPledged(roles) ? (roles.waitMs ?? 0) - pledgedMs : 0);
  // That host has all writes, and can send them as soon as its agent is back.
  if (world.doesRouterAnswer()) return 'agent';
  const seenMs = span('writer lost', true, world.hasMajority());
  if (!world.hasMajority()) return undefined;
  const isFresh = ageMs !== null && ageMs <= TAKEOVER_AGE_MS_MAX && !world.isHeldDamaged();
  // After a power cut, or if the mirror is damaged, the writer gets time to boot.
  // Only the roles can then show that the mirror was current.
  if (!isFresh && ((ageMs ?? 0) - awayMs > AGED_MS_MAX || !wasCurrent(turn))) return undefined;
  // Tied volumes count separately. The first would hand back for good if the others were a few seconds late.
  const claimMs = world.claim() === 'begun' ? 0 : Math.max(silenceMs(turn), isFresh ? 0 : BOOT_MS);
  return Math.max(claimMs - seenMs, pledgedMs);
}

function silenceMs({ state }: MirrorTurn): number {
  const { waitMs = WAIT_MS.patient } = state.votes.roles;
  return waitMs > WAIT_MS.fast || (state.lagMs ?? 0) > FAST_LAG_MS_MAX ? PATIENT_CLAIM_MS : CLAIM_MS;
}

/** The writer lives, but its disk takes no writes or has lost some. */
function isWriterUnable(turn: MirrorTurn): boolean {
  const { state, world, span } = turn;
  const { roles } = state.votes;
  const trouble = world.troubleOf(world.place.peer);
  const isUnable = (trouble !== undefined || world.isWriterBehind()) && world.hasMajority();
  if (span('writer unable', isUnable) < TROUBLE_MS) return false;
  if (world.isWriterBehind()) return world.heldAgeMs() !== Infinity;
  if (trouble === 'full' && !world.hasRoom()) return false;
  const ageMs = world.heldAgeMs() ?? Infinity;
  if (roles.primary.peer === world.self) return ageMs < Infinity;
  // A hung disk sends no last round. Its host asks for no lease, and gets as long to recover as a silent one.
  return ageMs <= AGED_MS_MAX && (trouble !== 'hung' || world.pledgedMs(roles) === 0);
}

function isWriterHung({ world }: MirrorTurn): boolean {
  return world.troubleOf(world.place.peer) === 'hung';
}

/** A winner has passed this test. */
function wasCurrent({ state, world }: MirrorTurn): boolean {
  return state.votes.roles.primary.peer === world.self || !hasLapsed(world.published);
}

/** The new roles stop the writer's dynos. A round that begins after that leaves nothing behind. */
function isLastRoundOver(turn: MirrorTurn): boolean {
  const { state, world, span } = turn;
  if (world.isWriterBehind() || isWriterHung(turn)) return true;
  const { waitMs } = state.votes.roles;
  const stoppedMs = span('writer stopped', world.hasFenced());
  if ((world.heldAgeMs() ?? Infinity) < stoppedMs) return true;
  const isBrief = waitMs === WAIT_MS.fast && world.troubleOf(world.place.peer) === 'failing';
  return span('last round', !world.isWriterSending()) >= (isBrief ? LAST_ROUND_MS : WAIT_MS.patient);
}
