import type { SlotKey } from '../../ids.ts';
import { PROMISE_MS } from '../../lib/limits/lease-waits.ts';
import type { Bid, LeaseAsk, Vote } from './lease.ts';

/** The highest fencing token that this peer has voted for, by slot. Stored before the vote is sent. */
export type Fences = Readonly<Record<SlotKey, number>>;

export type Voter = {
  /** See `Electorate.id`. */
  readonly electorate: string;
  /**
   * After a start or a change of members, leases may exist that this voter does not know. Until they have been renewed
   * or have ended, it votes only for renewals.
   */
  readonly abstainsUntil: number;
  readonly promises: ReadonlyMap<SlotKey, Bid & { readonly until: number }>;
  readonly fences: Fences;
};

export function createVoter(fences: Fences): Voter {
  return { electorate: '', abstainsUntil: Infinity, promises: new Map(), fences };
}

export function joinElectorate(voter: Voter, electorate: string, now: number): Voter {
  return voter.electorate === electorate ? voter : { ...voter, electorate, abstainsUntil: now + PROMISE_MS };
}

export function castVote(
  voter: Voter,
  ask: LeaseAsk,
  now: number,
): { readonly voter: Voter; readonly vote: Vote } {
  const vote = voteOn(voter, ask, now);
  if (vote !== 'yes') return { voter, vote };
  const { slot, dyno } = ask;
  const before = voter.promises.get(slot);
  // A late renewal must not lower the token, or the late release after it would undo the same copy's next lease.
  const token = Math.max(ask.token, before?.dyno === dyno ? before.token : 0);
  const promises = new Map(voter.promises).set(slot, { slot, dyno, token, until: now + PROMISE_MS });
  const fences = token > (voter.fences[slot] ?? 0) ? { ...voter.fences, [slot]: token } : voter.fences;
  return { voter: { ...voter, promises, fences }, vote };
}

export function isTaken({ promises }: Voter, { slot, dyno }: Bid, now: number): boolean {
  const promise = promises.get(slot);
  return promise !== undefined && promise.dyno !== dyno && now < promise.until;
}

/** The token must match, so that a late release cannot undo the same dyno's next bid. */
export function releasePromise(voter: Voter, { slot, dyno, token }: Bid): Voter {
  const promise = voter.promises.get(slot);
  if (promise?.dyno !== dyno || promise.token !== token) return voter;
  return { ...voter, promises: new Map([...voter.promises].filter(([key]) => key !== slot)) };
}

function voteOn(voter: Voter, ask: LeaseAsk, now: number): Vote {
  if (isTaken(voter, ask, now)) return 'taken';
  if (ask.electorate !== voter.electorate) return 'abstain';
  if (ask.isRenewal) return 'yes';
  if (now < voter.abstainsUntil) return 'abstain';
  return ask.token > (voter.fences[ask.slot] ?? 0) ? 'yes' : 'behind';
}
