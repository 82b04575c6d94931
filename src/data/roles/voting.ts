import type { Verdict } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { isNewer, seatAt, seatsOf } from '../../ledger/volumes/roles.ts';
import {
  beginBallot,
  freshVotes,
  requestOf,
  vote,
  votersOf,
  type VoteMessage,
  type Votes,
} from './ballot.ts';
import { confirmedOf, STORE_MS, withConfirmed, type Confirmed } from './confirmed.ts';
import {
  GAP_MS_MAX,
  HEAR_MS,
  NEW_WITNESS_MS,
  RESEND_MS,
  REST_MS,
  RETELL_MS,
  SETTLED_RETELL_MS,
  TELL_MS,
  TICK_MS,
} from './timing.ts';

/** What every voter knows, for a database or for a mirror. */
export type VoterWorld = {
  readonly self: PeerId;
  /** Mono ms. */
  readonly now: number;
  /** False if storing has just failed. The peer then learns, but does not vote. */
  readonly canPersist: boolean;
  /** The roles in the ledger. */
  readonly published: Roles;
  /** A name for a new copy. */
  readonly newCopy: () => string;
  /** Live peers that could take a new follower, the best first. */
  readonly hosts: () => readonly PeerId[];
  /** Live peers that could vote, the best first. */
  readonly witnesses: () => readonly PeerId[];
  readonly isNear: (peer: PeerId) => boolean;
  /** The peer has said that it will soon stop voting. */
  readonly isLeaving: (peer: PeerId) => boolean;
  readonly verdictOf: (peer: PeerId) => Verdict | 'removed';
};

/** Only `votes` is stored. If a step changes them, store them before anything else follows from that step. */
export type VoterState = {
  readonly votes: Votes;
  readonly confirmed?: Confirmed;
  /** The position that this primary last sent to the voters. */
  readonly told?: number;
  /** For how many ms each named condition has held. */
  readonly spans: ReadonlyMap<string, number>;
  readonly steppedAt: number;
};

export type Heard = { readonly tag: 'message'; readonly from: PeerId; readonly message: VoteMessage };
export type VoterEvent = { readonly tag: 'tick' } | Heard;
export type VoterEffect =
  | { readonly tag: 'send'; readonly to: PeerId; readonly message: VoteMessage }
  | { readonly tag: 'publish'; readonly roles: Roles };

/** One step in progress. */
export type VoterTurn<State = VoterState, World = VoterWorld, Effect = { readonly tag: string }> = {
  readonly state: { -readonly [Key in keyof State]: State[Key] };
  readonly world: World;
  readonly effects: (Effect | VoterEffect)[];
  /**
   * For how many ms the condition has held, or -1. A step that does not ask starts the count again.
   * @param counts false only pauses the count. A wait of minutes would never end if each late ping started it again
   */
  readonly span: (name: string, holds: boolean, counts?: boolean) => number;
  /** True when the condition begins to hold, and then at this interval. */
  readonly every: (name: string, ms: number, holds: boolean) => boolean;
};

/** These spans last as long as all is well. */
const STEADY_SPAN = /^(tell|(retell|settled) \d+|linked|lag|in sync|fit)$/;
/** These also count while a voter rests. They say nothing about the silence of others. */
const RESTING_SPAN = /^((retell|settled) \d+|in sync)$/;

/** Whether no wait or vote is under way. News causes a step anyway, so other steps can then be `GAP_MS_MAX` apart. */
export function isCalm({ spans, votes }: VoterState): boolean {
  return votes.accepted === null && spans.keys().every((name) => STEADY_SPAN.test(name));
}

export function beginTurn<State extends VoterState, World extends VoterWorld, Effect>(
  before: State,
  world: World,
): VoterTurn<State, World, Effect> {
  const gapMs = world.now - before.steppedAt;
  const spans = new Map<string, number>();
  const span: VoterTurn['span'] = (name, holds, counts = true) => {
    if (!holds) return -1;
    const addedMs = counts ? Math.min(gapMs, RESTING_SPAN.test(name) ? REST_MS : GAP_MS_MAX) : 0;
    const ms = (before.spans.get(name) ?? -addedMs) + addedMs;
    spans.set(name, ms);
    return ms;
  };
  const every: VoterTurn['every'] = (name, ms, holds) =>
    holds && Math.floor(span(name, true) / ms) > Math.floor((before.spans.get(name) ?? -1) / ms);
  return { state: { ...before, spans, steppedAt: world.now }, world, effects: [], span, every };
}

/**
 * Answers another voter, and proposes `wish`.
 * @param adopt puts new votes into the state
 */
export function takeVote(
  turn: VoterTurn,
  heard: Heard | null,
  wish: Roles | null,
  adopt: (votes: Votes) => void,
): void {
  const { state, world } = turn;
  const { roles } = state.votes;
  if (heard !== null) {
    const { from, message } = heard;
    const areVoters = [from, world.self].every((peer) => votersOf(roles).includes(peer));
    if (areVoters && world.canPersist && !isNewer(roles, message.votes.roles))
      adopt(vote(state.votes, world.self, message, wish));
    if (message.kind !== 'tell' && state.votes.roles === roles) send(turn, [from], 'tell');
  }
  if (state.votes.roles === roles && world.canPersist) propose(turn, wish, adopt);
  if (state.votes.roles !== roles) send(turn, [...peersOf(roles), ...peersOf(state.votes.roles)], 'tell');
}

/** Writes chosen roles to the ledger. Returns for how many ms that has lacked them, or -1. */
export function publish({ state, world, effects, span, every }: VoterTurn): number {
  const { roles } = state.votes;
  const aheadMs = span('ahead', isNewer(roles, world.published));
  // The others write only if the primary does not.
  const isDue = aheadMs >= (roles.primary.peer === world.self ? 0 : 2 * TICK_MS);
  if (every(`publish ${roles.version}`, RESEND_MS, isDue)) effects.push({ tag: 'publish', roles });
  return aheadMs;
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

/** Lets the primary tell the other voters the confirmed position. */
export function tellConfirmed(turn: VoterTurn): void {
  const { state, world, span, every } = turn;
  const { roles } = state.votes;
  const position = confirmedOf(state);
  if (roles.primary.peer !== world.self || position === 0) return;
  const isNews = every('tell', TELL_MS, true) && position !== state.told;
  const doAllListen = peersOf(roles).every(
    (peer) => peer === world.self || world.verdictOf(peer) === 'alive',
  );
  const settledMs = span(`settled ${roles.version}`, doAllListen && position === state.told);
  const retellMs = settledMs > 2 * RETELL_MS + REST_MS ? SETTLED_RETELL_MS : RETELL_MS;
  if (!every(`retell ${roles.version}`, retellMs, true) && !isNews) return;
  state.told = position;
  send(turn, peersOf(roles), 'tell');
}

/** A lost witness goes even without a replacement. Otherwise losing the follower next would stop the primary. */
export function chooseWitness({ state, world, span }: VoterTurn): PeerId | null {
  const { roles } = state.votes;
  const able = world
    .witnesses()
    .filter((peer) => seatAt(roles, peer) === undefined && !world.isLeaving(peer));
  if (roles.witness === null || world.isLeaving(roles.witness)) return able[0] ?? null;
  // A far witness may have stood in for a near one. It has no data, so it costs nothing to change back.
  const [best] = able;
  const hasNearer =
    best !== undefined &&
    !world.isNear(roles.witness) &&
    [best, ...seatsOf(roles).map(({ peer }) => peer)].every(world.isNear);
  if (span('witness far', hasNearer) >= NEW_WITNESS_MS) return best ?? null;
  const verdict = world.verdictOf(roles.witness);
  const waitMs = verdict === 'gone' || verdict === 'removed' ? HEAR_MS : NEW_WITNESS_MS;
  return span('witness lost', !able.includes(roles.witness)) >= waitMs ? (able[0] ?? null) : roles.witness;
}

export function peersOf(roles: Roles): readonly PeerId[] {
  return [...seatsOf(roles).map(({ peer }) => peer), ...votersOf(roles)];
}

export function send(
  { state, world, effects }: VoterTurn,
  peers: readonly PeerId[],
  kind: VoteMessage['kind'],
): void {
  for (const to of new Set(peers))
    if (to !== world.self) effects.push({ tag: 'send', to, message: { kind, votes: withConfirmed(state) } });
}

function propose(turn: VoterTurn, wish: Roles | null, adopt: (votes: Votes) => void): void {
  const { state, world, span, every } = turn;
  const { roles, promised, accepted } = state.votes;
  const voters = votersOf(roles);
  if (!voters.includes(world.self) || (wish === null && accepted === null)) return;
  if (voters.length === 1 && wish !== null) return adopt(freshVotes(wish));
  if (requestOf(state.votes, world.self) === null) {
    // Gives the other proposer time to finish. It grows, so that a duel ends on a slow link too.
    const waitMs = RESEND_MS * Math.min(promised?.round ?? 0, 10);
    if (span('overtaken', true) < waitMs) return;
    state.votes = beginBallot(state.votes, world.self);
  }
  const request = requestOf(state.votes, world.self);
  if (request !== null && every(`${request} ${roles.version}`, RESEND_MS, true)) send(turn, voters, request);
}
