import type { PeerId } from '../../ids.ts';
import type { Seat } from '../../ledger/volumes/roles-types.ts';
import { isRunning, type Turn } from './roles-state.ts';
import { AVOID_MS, FAR_FOLLOWER_MS, NEW_FOLLOWER_MS } from './timing.ts';
import { dueHome } from './due-home.ts';
import { isTooSlow } from './slow-follower.ts';

/** Where the follower should be. A failing one stays until another host can replace it. */
export function chooseFollower(turn: Turn): PeerId | null {
  const { state, world, span } = turn;
  const { follower, former, failedWish } = state.votes.roles;
  if (!world.wantsFollower) return null;
  const isWelcome = (peer: PeerId): boolean =>
    peer !== follower?.peer && (state.avoided.get(peer) ?? 0) <= world.now;
  const preferred = world.preferred?.wish === failedWish ? undefined : world.preferred?.peer;
  const asked = state.target ?? dueHome(world, span, follower?.peer) ?? preferred;
  const isAskedFree =
    asked !== undefined && asked !== follower?.peer && (asked === preferred || isWelcome(asked));
  if (isAskedFree && world.hosts().includes(asked)) return asked;
  // A complete copy catches up sooner than a new one is built.
  const isBack = former != null && isWelcome(former.peer) && world.hosts().includes(former.peer);
  if (isBack && (follower === null || (follower.peer !== asked && !streams(turn, follower))))
    return former.peer;
  if (follower === null || world.verdictOf(follower.peer) === 'removed')
    return world.hosts().find(isWelcome) ?? null;
  // No whole copy can be made from a damaged primary.
  if (state.server.fault === 'damaged') return follower.peer;
  const isAway = world.verdictOf(follower.peer) !== 'alive' || world.isDraining(follower.peer);
  const awayMs = span('follower away', isAway);
  if (awayMs >= NEW_FOLLOWER_MS) {
    const next = world.hosts().find(isWelcome) ?? follower.peer;
    const leavesPlace = world.isNear(follower.peer) && !world.isNear(next);
    const mayReturn = world.verdictOf(follower.peer) !== 'alive' && awayMs < FAR_FOLLOWER_MS;
    return leavesPlace && mayReturn ? follower.peer : next;
  }
  // A distant host would slow every commit.
  const mayMove = isTooSlow(turn) && follower.peer !== asked && follower.peer !== preferred;
  const relief = mayMove ? world.hosts().find((peer) => isWelcome(peer) && world.isNear(peer)) : undefined;
  const failsMs = span('follower fails', !isAway && fails(turn, follower));
  if (relief === undefined && failsMs < NEW_FOLLOWER_MS) return follower.peer;
  state.avoided = new Map(state.avoided).set(follower.peer, world.now + AVOID_MS);
  return relief ?? world.hosts().find(isWelcome) ?? follower.peer;
}

function streams({ world }: Turn, follower: Seat): boolean {
  return world.verdictOf(follower.peer) === 'alive' && world.dynoOf(follower)?.replica?.state === 'streaming';
}

function fails({ world }: Turn, follower: Seat): boolean {
  const dyno = world.dynoOf(follower);
  if (dyno === null || world.diskOf(follower.peer) === 'bad') return true;
  const state = dyno.replica?.state ?? 'unknown';
  if (isRunning(dyno) && state === 'streaming') return false;
  return dyno.replica?.problem !== undefined || (dyno.crashes > 0 && state === 'unknown');
}
