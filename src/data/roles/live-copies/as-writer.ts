import type { Roles, Seat } from '../../../ledger/volumes/roles-types.ts';
import { hasLapsed, isNewer, isPledged, seatAt, seatsOf } from '../../../ledger/volumes/roles.ts';
import { CURRENT_MS } from '../../../lib/reports/mirror-status.ts';
import { freshVotes, votersOf } from '../ballot.ts';
import { forced, inSync, outOfSync, withFollower } from '../changes.ts';
import { confirmedOf } from '../confirmed.ts';
import { BOOT_MS, RESEND_MS } from '../timing.ts';
import { chooseWitness } from '../voting.ts';
import { chooseHolder } from './choose-holder.ts';
import type { MirrorTurn, MirrorWorld } from './mirror-state.ts';

/** How long the writer waits for voters that a user has given up. */
const OVERRULE_MS = 10_000;
/** A holder's obstacle that passes within this time changes nothing. */
const OBSTACLE_MS = 10_000;
/** Each change is an op, so a mirror that keeps falling behind must stay current for longer before it counts again. */
const LAPSES_FREE = 3;
export const PROOF_MS_MAX: number = 10 * 60_000;
const FORGIVE_MS = 3_600_000;
/** Longer than a vote normally takes. */
const LAPSE_MS = 2_000;

/** The roles that the volume's writer wants next. */
export function writerWish(turn: MirrorTurn): Roles | null {
  overrule(turn);
  const { state, world } = turn;
  const { roles } = state.votes;
  if (roles.primary.peer !== world.self) return null;
  if (world.heldBy !== null || world.isStopping) return roles.isInSync ? outOfSync(roles) : null;
  const peer = chooseHolder(turn);
  if (peer !== (roles.follower?.peer ?? null))
    return withFollower(roles, peer && { peer, copy: world.newCopy() });
  if (roles.follower === null) return null;
  if (mustLeaveSync(turn)) return outOfSync(roles);
  const [fits, awaits] = [isFit(turn, roles.follower), awaitsComparison(turn, roles.follower)];
  if (!fits && awaits) {
    publishLapse(turn);
    return null;
  }
  const witness = fits ? chooseWitness(turn) : null;
  if (witness === roles.witness) return null;
  // The pledges of one witness would not bind the next.
  if (witness === null || roles.isInSync) return outOfSync(roles);
  return { ...inSync(roles, witness), waitMs: world.wantedWaitMs() };
}

/**
 * A holder that has claimed the volume pledges no more, so a writer that is back needs new roles. So does one
 * whose roles have no wait.
 */
function mustLeaveSync({ state, world }: MirrorTurn): boolean {
  const { roles } = state.votes;
  if (!roles.isInSync) return false;
  if (!isPledged(roles)) return true;
  if (isHung(world)) return false;
  return state.contested === roles || votersOf(roles).some(world.isLeaving);
}

/** The mirror grows old while it waits for the lease's end, and must still take over. */
function isHung(world: MirrorWorld): boolean {
  return world.troubleOf(world.self) === 'hung';
}

/**
 * A writer that cannot leave sync may still get leases. It says so in the ledger, which reaches the holder through the
 * peers that grant them.
 */
export function recordLapse(turn: MirrorTurn, wish: Roles | null): void {
  const { isInSync } = turn.state.votes.roles;
  if (turn.span('cannot leave sync', isInSync && wish?.isInSync === false) >= LAPSE_MS) publishLapse(turn);
}

/** Publishing roles in sync closes a gap in the leases. A vote that began before the gap must not do that. */
export function mayPublish({ state, world }: MirrorTurn): boolean {
  if (!state.votes.roles.isInSync) return true;
  return world.wish.failover === 'auto' && (world.wish.hasLeaseGap !== true || world.areWritersLeased());
}

function publishLapse({ state, world, effects, every }: MirrorTurn): void {
  const { roles } = state.votes;
  if (every('lapse', RESEND_MS, !hasLapsed(world.published)))
    effects.push({ tag: 'publish', roles: { ...roles, lapsedVersion: roles.version } });
}

/**
 * A restarted writer may have an older disk, which only the holder can tell. It stays in sync while that host boots, so
 * that a newer mirror can take over. A lapse keeps an older one from doing so.
 */
function awaitsComparison({ state, world, span }: MirrorTurn, follower: Seat): boolean {
  const unfedMs = span('unfed', state.votes.roles.isInSync && world.fedAgeMs(follower.copy) === null);
  return unfedMs >= 0 && unfedMs < BOOT_MS && world.wish.failover === 'auto' && world.areWritersLeased();
}

/** Takes the roles back without a vote, once a user has removed the holder or turned automatic failover off. */
function overrule({ state, world, span }: MirrorTurn): void {
  const { roles } = state.votes;
  const own = seatAt(roles, world.self);
  const other = seatsOf(roles).find((seat) => seat !== own);
  if (own === undefined || other === undefined) return;
  const isGivenUp =
    !world.wish.isOn || world.wish.failover !== 'auto' || world.verdictOf(other.peer) === 'removed';
  const isBound = roles.isInSync || own !== roles.primary;
  if (span('given up', isBound && isGivenUp) >= OVERRULE_MS && world.canPersist)
    state.votes = freshVotes({ ...forced(roles, own), follower: other, overruled: [] });
}

function isFit({ state, world, span }: MirrorTurn, follower: Seat): boolean {
  if (world.wish.failover !== 'auto') return false;
  const ageMs = world.fedAgeMs(follower.copy);
  const isAble = world.mayFailOverTo(follower.peer) && world.areWritersLeased();
  if (state.votes.roles.isInSync) {
    const isOutdated = hasLapsed(world.published) || world.wish.hasLeaseGap === true;
    if (isOutdated && !isNewer(state.votes.roles, world.published)) return false;
    if (isHung(world)) return true;
    if (state.votes.roles.waitMs !== world.wantedWaitMs()) return false;
    // A mirror that was made anew may count from a lower position. New roles forget the old one.
    if ((world.fedPosition(follower.copy) ?? Infinity) < confirmedOf(state)) return false;
    if (span('in sync', true) >= FORGIVE_MS) state.lapses = 0;
    return (ageMs ?? span('unfed', true)) <= CURRENT_MS && span('unable', !isAble) < OBSTACLE_MS;
  }
  if (world.isLeaving(world.self) || world.isLeaving(follower.peer)) return false;
  const proofMs = Math.min(Math.max(0, state.lapses - LAPSES_FREE) * CURRENT_MS, PROOF_MS_MAX);
  return span('fit', isAble && ageMs !== null && ageMs <= CURRENT_MS) >= proofMs;
}
