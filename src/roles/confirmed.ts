/*
 * "In sync" says nothing about a disk that has since lost data. The voters therefore also know a position that both
 * copies once had, and no copy below it leads. It belongs to one version of the roles, and every message carries it. A
 * proposer needs another voter's promise, so it learns that voter's position before its wish counts.
 *
 * To spare their disks, voters store it about once a minute. After a power cut it may be that old, so reaching it does
 * not prove that a copy is whole.
 */
import type { Roles } from '../ledger/volumes/roles-types.ts';
import { isNewer } from '../ledger/volumes/roles.ts';
import type { Votes } from './ballot.ts';
import type { Heard, VoterState, VoterTurn } from './voting.ts';

const STORE_MS = 60_000;

/** The latest position, which may not be stored yet. */
export type Confirmed = { readonly roles: Roles; readonly position: number; readonly storeAt: number };

/** 0 if this voter knows none. */
export function confirmedOf({ votes, confirmed }: VoterState): number {
  return confirmed?.roles === votes.roles ? confirmed.position : (votes.confirmed ?? 0);
}

/** The votes to send. */
export function withConfirmed(state: VoterState): Votes {
  const confirmed = confirmedOf(state);
  return confirmed > (state.votes.confirmed ?? 0) ? { ...state.votes, confirmed } : state.votes;
}

/**
 * Call this in each step, after learning roles and before making a wish.
 * @param seen what the primary has just observed
 */
export function learnConfirmed({ state, world }: VoterTurn, heard: Heard | null, seen: number = 0): void {
  const { roles, confirmed: stored = 0 } = state.votes;
  if (!roles.isInSync) return;
  const theirs = heard?.message.votes;
  const told = theirs === undefined || isNewer(roles, theirs.roles) ? 0 : (theirs.confirmed ?? 0);
  const position = Math.max(confirmedOf(state), told, seen);
  if (position === stored) return;
  const storeAt = state.confirmed?.roles === roles ? state.confirmed.storeAt : world.now;
  const stores = world.canPersist && world.now >= storeAt;
  state.confirmed = { roles, position, storeAt: stores ? world.now + STORE_MS : storeAt };
  if (stores) state.votes = withConfirmed(state);
}
