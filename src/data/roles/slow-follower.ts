/*
 * Commits wait for seconds each time before a slow follower is dropped. So one that is dropped again and again stays
 * out for longer each time. It still streams meanwhile, but cannot take over, which is why the first drop costs no wait.
 * A stall that ends before the drop costs the follower nothing, but users hear of it too.
 */
import type { Roles, Seat } from '../../ledger/volumes/roles-types.ts';
import type { ReplicaFact } from '../../lib/reports/replica.ts';
import { isRunning, type Turn } from './roles-state.ts';
import { DROP_MS } from './timing.ts';

/** By the number of earlier drops. */
const WAITS_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000];
/** The count starts again after this time without a drop. */
const FORGET_MS = 600_000;
/** A move copies all data, so it waits for this many drops. */
const MOVE_DROPS = 3;
/** After this many drops, commits no longer wait to see whether a silence ends. */
const IMPATIENT_DROPS = 2;
/** A primary that has stalled itself finds its follower silent for one look. */
const STALL_MS_MIN = 500;
/** One stall may be chance. */
const TOLD_STALLS = 2;

/** Call this when the roles have changed. A follower whose host or server was away was not slow. */
export function countDrop(turn: Turn, before: Roles): void {
  const { state } = turn;
  const { follower, isInSync } = state.votes.roles;
  if (!before.isInSync || isInSync || follower === null || follower.copy !== before.follower?.copy) return;
  if (state.silentUnder === before) addDrop(turn, follower);
}

/** Commits already wait for a follower that joins, so a slow one that falls silent again then counts as dropped. */
export function countFailedJoin(turn: Turn): void {
  const { follower } = turn.state.votes.roles;
  if (follower !== null && dropsOf(turn) > 0) addDrop(turn, follower);
}

/**
 * Returns whether the primary should go on alone, and counts a stall that has ended before that.
 * @param silentMs how long the follower has counted as silent, or -1
 */
export function mustDrop(turn: Turn, silentMs: number): boolean {
  const { state } = turn;
  const { roles } = state.votes;
  if (silentMs >= STALL_MS_MIN) state.stalledUnder = roles;
  if (silentMs < 0 && state.stalledUnder === roles) {
    state.stalledUnder = undefined;
    if (roles.follower !== null && isPresent(turn, roles.follower)) countStall(turn, roles.follower);
  }
  const isDue = silentMs >= (dropsOf(turn) >= IMPATIENT_DROPS ? 0 : DROP_MS);
  if (isDue) state.silentUnder = roles;
  return isDue;
}

/** It outlasts a move of the follower, since the host is still slow. */
export function slowFollowerOf({ state: { stalls }, world }: Turn): ReplicaFact['slowFollower'] {
  if (stalls === undefined || stalls.count < TOLD_STALLS || world.now - stalls.at >= FORGET_MS)
    return undefined;
  return { peer: stalls.peer, stalls: stalls.count };
}

/** Whether the follower must stay out of sync for now. It need not if the primary wants to hand over. */
export function sitsOut(turn: Turn): boolean {
  const { state, world } = turn;
  const waitMs = WAITS_MS[Math.min(dropsOf(turn), WAITS_MS.length) - 1] ?? 0;
  if (state.drops === undefined || world.now >= state.drops.at + waitMs) return false;
  const isOutdated = world.dynoOf(state.votes.roles.primary)?.outdated === 'yes';
  const mustLeave = world.isDraining(world.self) || world.diskOf(world.self) === 'bad';
  return state.target === null && !isOutdated && !mustLeave;
}

export function isTooSlow(turn: Turn): boolean {
  return !turn.state.votes.roles.isInSync && dropsOf(turn) >= MOVE_DROPS;
}

function isPresent({ world }: Turn, follower: Seat): boolean {
  return (
    isRunning(world.dynoOf(follower)) && ['alive', 'restarting'].includes(world.verdictOf(follower.peer))
  );
}

function addDrop(turn: Turn, follower: Seat): void {
  if (!isPresent(turn, follower)) return;
  turn.state.drops = { copy: follower.copy, count: dropsOf(turn) + 1, at: turn.world.now };
  countStall(turn, follower);
}

function countStall({ state, world }: Turn, { peer }: Seat): void {
  const { stalls } = state;
  const earlier = stalls?.peer === peer && world.now - stalls.at < FORGET_MS ? stalls.count : 0;
  state.stalls = { peer, count: earlier + 1, at: world.now };
}

function dropsOf({ state: { drops, votes }, world }: Turn): number {
  if (drops === undefined || drops.copy !== votes.roles.follower?.copy) return 0;
  return world.now - drops.at < FORGET_MS ? drops.count : 0;
}
