import type { Roles, Seat } from '../ledger/volumes/roles-types.ts';
import { followerName, swapped } from './changes.ts';
import type { Order } from './replica-types.ts';
import { hasData, isRunning, type Turn } from './roles-state.ts';
import { CLAIM_MS, HEAR_MS, STUCK_MS } from './timing.ts';

/** A follower in sync claims the place of a lost primary. */
export function followerWish({ state, world, span }: Turn, seat: Seat): Roles | null {
  const { server, votes, isConfirmed } = state;
  const { primary, witness } = votes.roles;
  if (witness === null || world.isStopped || !hasData(server) || !isRunning(world.dynoOf(seat))) return null;
  const verdict = world.verdictOf(primary.peer);
  const isStreaming = server.seen.tag === 'following' && server.seen.isStreaming;
  // Server and router go on while their agent restarts.
  const isThere = verdict === 'alive' || (verdict === 'restarting' && isStreaming);
  // A follower that hears nobody is probably the one that is cut off.
  const lostMs = span('primary lost', !isThere && world.verdictOf(witness) === 'alive');
  const stuckMs = span('primary stuck', isThere && world.dynoOf(primary)?.replica?.state !== 'leading');
  const isDue = lostMs >= (isConfirmed ? CLAIM_MS : HEAR_MS) || stuckMs >= STUCK_MS;
  return isDue ? swapped(votes.roles, 'failover') : null;
}

export function followerOrder({ state, world }: Turn, seat: Seat): Order {
  const { epoch, isInSync } = state.votes.roles;
  // The router follows the ledger, and would lead to the previous primary.
  if (world.published.epoch !== epoch) return { tag: 'idle' };
  return { tag: 'follow', name: followerName(seat, epoch), mayRebuild: !isInSync };
}
