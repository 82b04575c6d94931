/*
 * Compare-and-swap on a volume's roles. The voters of one version choose the next by single-decree Paxos (Lamport 2001,
 * "Paxos Made Simple"). Each version therefore has at most one successor, and that may name any new voters.
 *
 * There are three voters or one. A proposer is a voter, and stores its own promise and acceptance before it asks the
 * others. One more promise is thus a majority, and a second voter that accepts knows that the value is chosen.
 *
 * Every message carries the sender's roles, so a voter that is behind catches up before it votes.
 */
import type { PeerId } from '../../ids.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { isNewer } from '../../ledger/volumes/roles.ts';

export type Ballot = { readonly round: number; readonly peer: PeerId };
export type Accepted = { readonly ballot: Ballot; readonly next: Roles };

/** What a voter stores before it sends anything. `promised` and `accepted` concern the successor of `roles`. */
export type Votes = {
  readonly roles: Roles;
  readonly promised: Ballot | null;
  readonly accepted: Accepted | null;
  /** See `confirmed.ts`. */
  readonly confirmed?: number;
};

/** Each message also shows all of its sender's votes, so `tell` serves as promise, refusal and result. */
export type VoteMessage = {
  readonly kind: 'ask' | 'prepare' | 'accept' | 'tell';
  readonly votes: Votes;
  /** From a mirror's former primary: its dynos have exited. */
  readonly hasStopped?: true;
};

/** Only a follower in sync can compete with the primary. Without one, or without a witness, the primary decides alone. */
export function votersOf({ primary, follower, isInSync, witness }: Roles): readonly PeerId[] {
  if (!isInSync || follower === null || witness === null) return [primary.peer];
  return [primary.peer, follower.peer, witness];
}

export function freshVotes(roles: Roles): Votes {
  return { roles, promised: null, accepted: null };
}

export function learn(votes: Votes, roles: Roles): Votes {
  return isNewer(roles, votes.roles) ? freshVotes(roles) : votes;
}

/** Starts a ballot above all that this voter has seen. */
export function beginBallot(votes: Votes, self: PeerId): Votes {
  return { ...votes, promised: { round: (votes.promised?.round ?? 0) + 1, peer: self } };
}

/** What the proposer asks of the other voters. Null if it has no ballot, or a higher one has overtaken it. */
export function requestOf({ promised, accepted }: Votes, self: PeerId): 'prepare' | 'accept' | null {
  if (promised?.peer !== self) return null;
  return compareBallots(accepted?.ballot ?? null, promised) === 0 ? 'accept' : 'prepare';
}

/**
 * Handles another voter's message about the same roles.
 * @param wish what this peer would propose now
 */
export function vote(
  votes: Votes,
  self: PeerId,
  { kind, votes: theirs }: VoteMessage,
  wish: Roles | null,
): Votes {
  const { promised, accepted } = theirs;
  const order = compareBallots(promised, votes.promised);
  if (promised === null || order < 0) return votes;
  if (kind === 'accept' && accepted !== null) return freshVotes(accepted.next);
  if (order > 0) return { ...votes, promised };
  if (requestOf(votes, self) !== 'prepare') return votes;
  // An accepted value may have been chosen, so it goes before our wish.
  const isTheirsLater = compareBallots(accepted?.ballot ?? null, votes.accepted?.ballot ?? null) > 0;
  const next = (isTheirsLater ? accepted : votes.accepted)?.next ?? wish;
  return next === null ? votes : { ...votes, accepted: { ballot: promised, next } };
}

function compareBallots(a: Ballot | null, b: Ballot | null): number {
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  return a.round - b.round || Number(a.peer > b.peer) - Number(a.peer < b.peer);
}
