/*
 * The election for one tick. Each peer has one vote; for at-most-once jobs it is stored first. A candidate votes for
 * itself. Only one change is allowed: a candidate that has not started the run may withdraw in favour of a better
 * ranked one, and its voters then count for that one. Votes thus form trees, and two candidates never share a voter.
 */
import type { PeerId } from '../../ids.ts';

export type Ballot = {
  readonly tick: number;
  /** A new round replaces a candidate that became unreachable. At-most-once jobs have only round 0. */
  readonly round: number;
  /** By voter. */
  readonly votes: Readonly<Record<PeerId, PeerId>>;
  /** The winner has acted. */
  readonly isClosed: boolean;
};

/** The later ballot wins, so a peer never returns to a tick whose vote it has forgotten. */
export function mergeBallots(a: Ballot | null, b: Ballot | null): Ballot | null {
  if (a === null || b === null) return a ?? b;
  const order = a.tick - b.tick || a.round - b.round;
  if (order !== 0) return order > 0 ? a : b;
  const news = votesIn(b).filter(([voter]) => (a.votes[voter] ?? voter) === voter);
  return { ...a, votes: { ...a.votes, ...Object.fromEntries(news) }, isClosed: a.isClosed || b.isClosed };
}

export function candidatesIn(ballot: Ballot): readonly PeerId[] {
  return votesIn(ballot).flatMap(([voter, choice]) => (voter === choice ? [voter] : []));
}

/** The candidate, its voters, and the voters of candidates that withdrew for it. */
export function supportersOf(ballot: Ballot, candidate: PeerId): ReadonlySet<PeerId> {
  const found = new Set(ballot.votes[candidate] === candidate ? [candidate] : []);
  for (const peer of found)
    for (const [voter, choice] of votesIn(ballot)) if (choice === peer) found.add(voter);
  return found;
}

function votesIn({ votes }: Ballot): readonly (readonly [PeerId, PeerId])[] {
  return Object.entries(votes) as [PeerId, PeerId][];
}
