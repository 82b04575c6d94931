/*
 * Decides where a volume's mirror is, and whether it takes over. The record and its ballots are those of databases
 * (../step-roles.ts), but a mirror lags and fences nobody:
 *
 * 1. "In sync" means that the mirror is current and that the writer's dynos hold leases. Once failover has been off,
 *    the writer must enter sync anew (src/ledger/volumes/lease-gaps.ts).
 * 2. The holder claims the place of a writer that is lost or has a bad disk, if it has the confirmed position. The writer
 *    leaves sync before any move. Both change the same version of the roles, so only one goes on to move the volume.
 * 3. The winner writes an ordinary `volume.move`, but only while the reason for its claim lasts. Otherwise it hands the
 *    roles back. Until one of these happens, the dynos stay stopped.
 * 4. The volume moves only once the old dynos have stopped (src/data/live-copies/pledge.ts).
 */
import type { Step } from '../../../step.ts';
import { learn, votersOf, type Votes } from '../ballot.ts';
import { beginTurn, learnConfirmed, publish, takeVote, tellConfirmed, type VoterEvent } from '../voting.ts';
import { holderWish } from './as-holder.ts';
import { mayPublish, recordLapse, writerWish } from './as-writer.ts';
import type { MirrorEffect, MirrorState, MirrorTurn, MirrorWorld } from './mirror-state.ts';
import type { PeerId } from '../../../ids.ts';
import { fence, mayCast } from './fencing.ts';

export function stepMirror(
  before: MirrorState,
  event: VoterEvent,
  world: MirrorWorld,
): Step<MirrorState, MirrorEffect> {
  const turn: MirrorTurn = beginTurn(before, world);
  const { state } = turn;
  const adopt = (votes: Votes): void => {
    state.votes = votes;
  };
  const heard = event.tag === 'message' ? event : null;
  adopt(learn(state.votes, world.published));
  if (heard !== null) adopt(learn(state.votes, heard.message.votes.roles));
  const isWriter = world.place.peer === world.self;
  const { follower } = state.votes.roles;
  learnConfirmed(turn, heard, (isWriter && follower !== null ? world.fedPosition(follower.copy) : null) ?? 0);
  fence(turn, heard);
  const wish = isWriter ? writerWish(turn) : holderWish(turn);
  if (isWriter) recordLapse(turn, wish);
  takeVote(turn, heard, wish, (votes) => {
    if (mayCast(turn, votes)) adopt(votes);
  });
  if (wish?.isInSync === true && state.votes.roles === wish) state.entered = wish;
  tellConfirmed(turn);
  if (!isWriter || mayPublish(turn)) publish(turn);
  const { primary, isInSync } = state.votes.roles;
  const isUp = (peer: PeerId): boolean =>
    peer === world.self || (world.verdictOf(peer) === 'alive' && !world.isLeaving(peer));
  const isOver = before.votes.roles.isInSync && !isInSync && world.wish.failover === 'auto';
  if (isOver && votersOf(before.votes.roles).every(isUp)) state.lapses += 1;
  state.safeUnder = primary.copy === world.place.copy && !isInSync ? world.heldBy : null;
  return { state, effects: turn.effects };
}
