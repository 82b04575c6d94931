/*
 * Decides whether this peer holds a floating address. There is no vote, so two hosts are enough. The network itself is
 * the referee:
 *
 * 1. Each peer reports in its facts whether it could hold the address, and whether it does (`FloatingFact`).
 * 2. If no live peer holds it, the standbys check in turn whether it answers (`succession.ts`). The first that hears
 *    nothing takes it. A holder that is only slow, or whose agent is restarting, still answers and so keeps it.
 *    A host whose agent stays away lets go by itself (`agent/network/network-helper/addresses/orphans.ts`).
 * 3. A fitter standby takes it from a live holder, for example at a drain. The claim is published once the address
 *    works, and only then does the old holder let go.
 * 4. Each claim has a higher term than all that its peer knows. Of two holders that hear of each other, as after a
 *    split, the lower term lets go. The other announces the address again.
 *
 * Two holders for a moment are harmless, because every router serves every app.
 * If several networks have the same range, this happens on each of them (`networks.ts`).
 */

import type { FloatingFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import { assertNever, type Step } from '../../step.ts';
import { beats, type Claim } from './holders.ts';
import type { Obstacle } from './obstacles.ts';
import { NO_LOOKOUT, tendLookout, type Lookout } from './lookout.ts';

/** Each standby leaves the one before it this long to check, add the address and publish its claim. */
const TURN_MS = 1_000;
const TURNS_MAX = 5;
/** The pause between checks of an address that answers, times the standby's place in line. */
const RECHECK_MS = 1_000;
/** Ends the wait for a check whose result was lost. */
const CHECK_MS_MAX = 5_000;
/** After a failure to hold the address, other peers get this long to take it. */
const RETRY_MS = 2_000;

/** This peer's part in one address. Times are in mono ms. */
export type Seat = {
  /** What the last survey found. Undefined before the first. */
  readonly obstacle: Obstacle | null | undefined;
  readonly failedUntil: number | null;
  readonly role: Role;
  /** The last known MAC address of the network's gateway. */
  readonly gateway: string | null;
  readonly lookout: Lookout;
  /** The address was silent here while a distant peer held it. */
  readonly isApart: boolean;
};

type Role =
  | { readonly tag: 'idle' }
  /** The address should be taken. `isAnswered` is the result of the last check. */
  | {
      readonly tag: 'waiting';
      readonly since: number;
      readonly checkedAt: number | null;
      readonly isAnswered: boolean;
      readonly checkingUntil: number | null;
    }
  | { readonly tag: 'taking'; readonly term: number }
  | { readonly tag: 'holding'; readonly term: number; readonly unsettled: readonly PeerId[] };

/** What this peer knows about the others. */
export type Scene = {
  readonly self: PeerId;
  readonly isStopping: boolean;
  /** This peer's place among those that should take the address now, from 0. Null if it should not. */
  readonly turn: number | null;
  /** The claims of other live peers, except those that are known to be on other networks. */
  readonly rivals: readonly Claim[];
  /** The claims of live peers that are, or might be, on other networks. */
  readonly distant: readonly Claim[];
  /** The highest term in any other peer's facts, and the highest among the peers that are down. */
  readonly termMax: number;
  readonly deadTermMax: number;
  /** Peers that hold the address too, or might without our knowledge. */
  readonly unsettled: readonly PeerId[];
};

export type SeatEvent =
  | { readonly tag: 'surveyed'; readonly obstacle: Obstacle | null; readonly gateway?: string }
  /** The result of a `check`: a new survey, and whether anything answers at the address. */
  | { readonly tag: 'checked'; readonly obstacle: Obstacle | null; readonly isAnswered: boolean }
  /** Whether the host has an address that this peer wants. */
  | { readonly tag: 'held'; readonly isHeld: boolean };

export type SeatEffect = 'check' | 'announce';

const IDLE: Role = { tag: 'idle' };
export const NEW_SEAT: Seat = {
  obstacle: undefined,
  failedUntil: null,
  role: IDLE,
  gateway: null,
  lookout: NO_LOOKOUT,
  isApart: false,
};
/** An address that the host kept while its agent restarted. It yields to any claim made meanwhile. */
export const ADOPTED_SEAT: Seat = {
  ...NEW_SEAT,
  obstacle: null,
  role: { tag: 'holding', term: 0, unsettled: [] },
};

/** Applies a report from the host. Call `tendSeat` afterwards. */
export function hearSeat(seat: Seat, event: SeatEvent, scene: Scene, now: number): Seat {
  const { role } = seat;
  switch (event.tag) {
    case 'surveyed':
      return { ...seat, obstacle: event.obstacle, gateway: event.gateway ?? seat.gateway };
    case 'checked':
      return onChecked({ ...seat, obstacle: event.obstacle }, event.isAnswered, scene, now);
    case 'held':
      if (!isWanted(seat)) return seat;
      if (!event.isHeld) return { ...seat, failedUntil: now + RETRY_MS, role: IDLE };
      if (role.tag !== 'taking') return seat;
      return { ...seat, role: { tag: 'holding', term: role.term, unsettled: scene.unsettled } };
    default:
      return assertNever(event);
  }
}

function onChecked(before: Seat, isAnswered: boolean, scene: Scene, now: number): Seat {
  const { role, obstacle } = before;
  const isTelling = obstacle === null && isOnlyDistant(scene);
  const seat = isTelling ? { ...before, isApart: !isAnswered } : before;
  if (role.tag === 'holding' && isTelling && isAnswered) {
    const isBeaten = scene.distant.some((claim) => beats(claim, { peer: scene.self, term: role.term }));
    return isBeaten ? { ...seat, role: IDLE } : seat;
  }
  if (role.tag !== 'waiting' || role.checkingUntil === null) return seat;
  const isFree = !isAnswered || scene.rivals.length > 0;
  if (obstacle === null && isFree && scene.turn !== null)
    return { ...seat, role: { tag: 'taking', term: scene.termMax + 1 } };
  return { ...seat, role: { ...role, checkedAt: now, isAnswered, checkingUntil: null } };
}

/** Whether other live peers hold the address, and all of them are distant. */
function isOnlyDistant({ rivals, distant }: Scene): boolean {
  return distant.length > 0 && rivals.every((rival) => distant.some(({ peer }) => peer === rival.peer));
}

/** Reacts to the scene and to the time. `dueAt` is when to call it again if nothing changes. */
export function tendSeat(
  before: Seat,
  scene: Scene,
  now: number,
): Step<Seat, SeatEffect> & { readonly dueAt: number } {
  const seat = now >= (before.failedUntil ?? Infinity) ? { ...before, failedUntil: null } : before;
  const { role } = seat;
  const next =
    role.tag === 'taking' || role.tag === 'holding' ? keep(seat, role, scene) : wait(seat, scene, now);
  const { lookout, isDue } = look({ ...seat, role: next.role }, scene, now);
  const isApart = seat.isApart && next.role.tag !== 'idle' && scene.unsettled.length > 0;
  return {
    state: { ...seat, role: next.role, lookout, isApart },
    effects: [...(next.effect === undefined ? [] : [next.effect]), ...(isDue ? ['check' as const] : [])],
    dueAt: Math.min(next.dueAt ?? Infinity, seat.failedUntil ?? Infinity, lookout.dueAt),
  };
}

/** Holders with lower terms check first, so that two on one network do not both let go. */
function look(seat: Seat, scene: Scene, now: number): ReturnType<typeof tendLookout> {
  const { role } = seat;
  const isLooking =
    role.tag === 'holding' || (role.tag === 'idle' && obstacleOf(seat, scene.isStopping) === null);
  const claims = isLooking && isOnlyDistant(scene) ? scene.distant : [];
  const lower = claims.filter(
    (claim) => role.tag === 'holding' && beats({ peer: scene.self, term: role.term }, claim),
  );
  return tendLookout(seat.lookout, claims, lower.length * TURN_MS, now);
}

type Move = { readonly role: Role; readonly effect?: SeatEffect; readonly dueAt?: number };

function keep(seat: Seat, role: Role & { tag: 'taking' | 'holding' }, scene: Scene): Move {
  // A dead peer's last facts seem current for a moment when it returns. They must not win.
  const term = Math.max(role.term, scene.deadTermMax + 1);
  const isBeaten = scene.rivals.some((rival) => beats(rival, { peer: scene.self, term }));
  // With any other obstacle, a holder waits for a successor: the gateway, for example, may be down for all hosts.
  if (isBeaten || seat.obstacle === 'other-network') return { role: IDLE };
  if (role.tag === 'taking') return { role: { ...role, term } };
  const holding: Role = { tag: 'holding', term, unsettled: scene.unsettled };
  // Clients and switches may have learnt the way to a peer that has now let go.
  const isSettling = role.unsettled.some((peer) => !scene.unsettled.includes(peer));
  return isSettling ? { role: holding, effect: 'announce' } : { role: holding };
}

function wait(seat: Seat, scene: Scene, now: number): Move {
  if (scene.turn === null || obstacleOf(seat, scene.isStopping) !== null) return { role: IDLE };
  const role: Role =
    seat.role.tag === 'waiting'
      ? seat.role
      : { tag: 'waiting', since: now, checkedAt: null, isAnswered: false, checkingUntil: null };
  const turn = Math.min(scene.turn, TURNS_MAX);
  const dueAt =
    role.checkingUntil ??
    (role.checkedAt === null ? role.since + turn * TURN_MS : role.checkedAt + (turn + 1) * RECHECK_MS);
  if (now < dueAt) return { role, dueAt };
  const checkingUntil = now + CHECK_MS_MAX;
  return { role: { ...role, checkingUntil }, effect: 'check', dueAt: checkingUntil };
}

/** Whether the host should have the address. */
export function isWanted({ role }: Seat): boolean {
  return role.tag === 'taking' || role.tag === 'holding';
}

function obstacleOf({ obstacle, failedUntil }: Seat, isStopping: boolean): Seat['obstacle'] {
  if (obstacle !== null) return obstacle;
  return failedUntil !== null ? 'failed' : isStopping ? 'stopping' : null;
}

/** Null before the first survey. */
export function seatFact(seat: Seat, isStopping: boolean): FloatingFact | null {
  const { role } = seat;
  const obstacle = obstacleOf(seat, isStopping);
  if (obstacle === undefined) return null;
  return {
    ...(role.tag === 'holding' ? { term: role.term } : {}),
    ...(obstacle === null ? {} : { obstacle }),
    ...(role.tag === 'waiting' && role.isAnswered ? { isAnswered: true } : {}),
    ...(seat.gateway === null ? {} : { gateway: seat.gateway }),
    ...(seat.isApart ? { isApart: true } : {}),
  };
}
