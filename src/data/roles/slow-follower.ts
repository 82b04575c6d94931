/*
 * Commits wait for seconds each time before a slow follower is dropped. So one that is dropped again and again stays
 * out for longer each time. It still streams meanwhile, but cannot take over, which is why the first drop costs no wait.
 */
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { isRunning, type Turn } from './roles-state.ts';

/** By the number of earlier drops. */
const WAITS_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000];
/** The count starts again after this time without a drop. */
const FORGET_MS = 600_000;
/** A move copies all data, so it waits for this many drops. */
const MOVE_DROPS = 4;

/** Call this when the roles have changed. A follower whose host or server was away was not slow. */
export function countDrop(turn: Turn, before: Roles): void {
  const { state, world } = turn;
  const { follower, isInSync } = state.votes.roles;
  if (!before.isInSync || isInSync || follower === null || follower.copy !== before.follower?.copy) return;
  if (state.silentUnder !== before || !isRunning(world.dynoOf(follower))) return;
  if (['alive', 'restarting'].includes(world.verdictOf(follower.peer)))
    state.drops = { copy: follower.copy, count: dropsOf(turn) + 1, at: world.now };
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

function dropsOf({ state: { drops, votes }, world }: Turn): number {
  if (drops === undefined || drops.copy !== votes.roles.follower?.copy) return 0;
  return world.now - drops.at < FORGET_MS ? drops.count : 0;
}
