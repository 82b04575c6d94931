/*
 * A singleton dyno runs only while a majority of the members has promised its slot to it, as in PaxosLease
 * (Trencseni, Gazso & Reinhardt 2012).
 *
 * 1. The dyno's peer asks every member (`src/peer/leases/leases-part.ts`). A voter promises a slot to one dyno at a time
 *    (`voter.ts`), and any two majorities share a voter (`electorate.ts`).
 * 2. The holder counts from before it asked, and for less time than the voters do. Its lease therefore ends first.
 * 3. A guard outside the agent kills the dyno at that time (`agent/dynos/runtimes/lib/lease-guard.sh`).
 *
 * Volumes have the same guards, but other voters (`src/data/live-copies/pledge.ts`).
 *
 * A lease that has ended is never renewed. All times are the host's uptime in ms, and no time is sent to other peers.
 */
import type { DynoId, PeerId, SlotKey } from '../../ids.ts';
import type { LeaseWait } from '../../lib/limits/lease-waits.ts';

/** The 5 s less than `PROMISE_MS` cover clocks that run up to 5% fast or slow, and 2 s for the kill. */
export const LEASE_MS = 25_000;
export const RENEW_MS = 3_000;
/** The dyno gets SIGTERM this long before its lease ends. */
export const WARNING_MS = 3_000;
/** How long a first request waits for votes, which must reach the voters' disks. */
export const ROUND_MS = 5_000;
export const RETRY_MS = 500;

/** One dyno's bid for a slot. A dyno that loses a vote tries again with a higher fencing token. */
export type Bid = { readonly slot: SlotKey; readonly dyno: DynoId; readonly token: number };

export const VOTES = ['yes', 'taken', 'abstain', 'behind'] as const;
/** `behind`: the voter has seen a higher token. */
export type Vote = (typeof VOTES)[number];

export type LeaseAsk = Bid & {
  readonly t: 'lease-ask';
  readonly round: number;
  readonly electorate: string;
  readonly isRenewal: boolean;
};
export type LeaseVote = {
  readonly t: 'lease-vote';
  readonly dyno: DynoId;
  readonly round: number;
  readonly vote: Vote;
  readonly highest: number;
};
export type LeaseMessage = LeaseAsk | LeaseVote | (Bid & { readonly t: 'lease-release' });

export type Round = {
  /** Random, so that a vote meant for an earlier agent does not count. */
  readonly id: number;
  readonly askedAt: number;
  readonly electorate: string;
  readonly votes: ReadonlyMap<PeerId, Vote>;
};

/** A lease that a local dyno holds or wants. */
export type Lease = Bid & {
  /** Null until it is granted. */
  readonly until: number | null;
  readonly round: Round | null;
  /** When the open round times out, or the next one starts. */
  readonly dueAt: number;
  /** The highest token that a voter has reported. */
  readonly highest: number;
  /** Why it has not been granted. */
  readonly why: LeaseWait | null;
};

/** What the guard of a dyno on volumes was last told, which may be Infinity. `leases` has the key of each copy, and the id of a singleton. */
export type Guard = { readonly leases: readonly DynoId[]; readonly until: number; readonly isEnding?: true };

export function newLease({ slot, dyno, token }: Bid, until: number | null = null): Lease {
  return { slot, dyno, token, until, round: null, dueAt: -Infinity, highest: 0, why: null };
}
