/*
 * "In sync" says nothing about a disk that has since lost data. The voters therefore also know a position that both
 * copies once had, and no copy below it leads. It belongs to one version of the roles, and every message carries it. A
 * proposer needs another voter's promise, so it learns that voter's position before its wish counts.
 *
 * To spare their disks, voters store it about once a minute. After a power cut it may be that old, so reaching it does
 * not prove that a copy is whole.
 */
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import type { Votes } from './ballot.ts';

export const STORE_MS = 60_000;

/** The latest position, which may not be stored yet. */
export type Confirmed = { readonly roles: Roles; readonly position: number; readonly storeAt: number };

type Known = { readonly votes: Votes; readonly confirmed?: Confirmed };

/** 0 if this voter knows none. */
export function confirmedOf({ votes, confirmed }: Known): number {
  return confirmed?.roles === votes.roles ? confirmed.position : (votes.confirmed ?? 0);
}

/** The votes to send. */
export function withConfirmed(state: Known): Votes {
  const confirmed = confirmedOf(state);
  return confirmed > (state.votes.confirmed ?? 0) ? { ...state.votes, confirmed } : state.votes;
}
