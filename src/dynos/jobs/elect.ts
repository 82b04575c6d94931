import type { PeerId } from '../../ids.ts';
import { rendezvousOrder } from '../../ledger/home.ts';
import { dueTicks, isClockSet, nextTick, type DueTicks } from '../schedule/schedule.ts';
import type { TickRange } from '../schedule/schedule-types.ts';
import { uuidOf } from '../../lib/names/uuid-of.ts';
import { candidatesIn, mergeBallots, supportersOf, type Ballot } from './ballot.ts';
import { AHEAD_MS_MAX, gapOf, handledUntil } from './history.ts';
import { majorityIn, problemOf, runnersOf } from './job-peers.ts';
import { isReporter, report, type JobWork } from './job-work.ts';
import { NEW_MEMORY } from './jobs-state.ts';
import { beginRun, overlapOf } from './run-life.ts';

/** Covers a reboot, yet keeps a job for the night from running at noon. */
const LATE_MS_MAX = 10 * 60_000;
/** How long a peer waits for each better ranked one to become a candidate, and for news before it reports a miss. */
const TURN_WAKES = 5;
/** A job that needs no majority runs without the vote of a peer that has ignored this many requests. */
const IGNORED_MAX = 10;
/** After this many requests for one tick, it also runs although a rival neither withdraws nor runs. */
const ASKS_MAX = 30;

/** At each wake: reports misses, and seeks votes for a due tick. */
export function pursueTick(work: JobWork): void {
  const { job, state, world, memory } = work;
  const { due, missed } = ticksOf(work);
  if (due === null && missed === null) return rest(work);
  const problem = problemOf(state, world, job);
  memory.waited += 1;
  memory.problem = problem ?? memory.problem;
  if (missed !== null && memory.waited > TURN_WAKES * (isReporter(work) ? 1 : 2)) reportMissed(work, missed);
  if (due === null || problem !== null) return;
  if (isOurTurn(work)) stand(work, due);
  if (memory.ballot?.tick === due) askVoters(work, memory.ballot);
}

/** A candidate asks for votes. A peer that may have no working link to its candidate asks for the outcome. */
function askVoters({ world, memory, voters, tell }: JobWork, { votes }: Ballot): void {
  const choice = votes[world.self];
  if (choice === undefined || (choice !== world.self && memory.asked === 0 && voters.includes(choice)))
    return;
  memory.asked += 1;
  memory.ignored = new Map(voters.map((peer) => [peer, (memory.ignored.get(peer) ?? 0) + 1]));
  for (const peer of voters) tell.set(peer, true);
}

/** @param reaches the candidates that the sender can reach */
export function hearBallot(
  work: JobWork,
  from: PeerId,
  heard: Ballot | null,
  reaches: readonly PeerId[],
): void {
  const { memory, tell } = work;
  const { ballot: before, vouched, ignored, waited } = memory;
  const ballot = mergeBallots(before, heard);
  memory.ballot = ballot;
  memory.vouched = new Map([...vouched, ...reaches.map((peer) => [peer, waited] as const)]);
  memory.ignored = new Map([...ignored].filter(([peer]) => ballot?.votes[peer] === undefined));
  if (before === null || ballot === null || ballot.isClosed) return;
  // Rivals may have no link to each other, so pass on that one has stood or withdrawn.
  const rivals = candidatesIn(ballot);
  if (rivals.length === candidatesIn(before).length) return;
  for (const peer of rivals) if (peer !== from && !tell.has(peer)) tell.set(peer, false);
}

/** Votes for the best reachable candidate, or withdraws in its favour. */
export function vote(work: JobWork): void {
  const { job, memory, world } = work;
  const { ballot } = memory;
  if (ballot === null || ballot.isClosed || (ballot.votes[world.self] ?? world.self) !== world.self) return;
  const [best] = rendezvousOrder(job.id, reachableCandidates(work, ballot));
  if (best === undefined || best === world.self) return;
  memory.ballot = { ...ballot, votes: { ...ballot.votes, [world.self]: best } };
  // The others pass a withdrawal on, in case the link between the two candidates is cut.
  const isWithdrawal = ballot.votes[world.self] === world.self;
  for (const peer of isWithdrawal ? work.voters : [best]) work.tell.set(peer, false);
}

/** Starts the run if this peer has won. The votes came with their peers' histories, so ours is up to date. */
export function runIfElected(work: JobWork): void {
  const { job, memory, world } = work;
  const { ballot } = memory;
  if (ballot === null || ballot.isClosed || !hasWon(work, ballot)) return;
  const { due, missed } = ticksOf(work);
  if (due !== ballot.tick) return;
  memory.ballot = { ...ballot, isClosed: true };
  if (missed !== null) reportMissed(work, missed);
  const reason = overlapOf(job, memory.runs);
  if (reason === null)
    beginRun(work, { id: uuidOf('run', `${job.id}/${due}/${world.self}`), tick: due, isManual: false });
  else report(work, gapOf({ state: 'skipped', reason, endedAt: work.time }, { first: due, last: due }));
  rest(work);
}

function rest({ memory }: JobWork): void {
  memory.waited = 0;
  memory.asked = 0;
  memory.ignored = NEW_MEMORY.ignored;
  memory.vouched = NEW_MEMORY.vouched;
  memory.problem = null;
}

/** A host whose clock was ever ahead dates its ops in the future. A job that was added there must not wait until then. */
function pendingAfter({ job, memory, time }: JobWork): number {
  const handled = handledUntil(memory.runs, time);
  const since = Math.max(job.createdAt, job.pause?.at ?? 0);
  if (since <= time + AHEAD_MS_MAX || !isClockSet(time)) return Math.max(since, handled);
  memory.seenAt = Math.min(memory.seenAt, time);
  return handled > 0 ? handled : memory.seenAt;
}

function ticksOf(work: JobWork): DueTicks {
  const { job, memory, time } = work;
  if (job.pause?.isPaused === true) return { due: null, missed: null };
  const after = pendingAfter(work);
  if (memory.next?.after !== after) memory.next = { after, tick: nextTick(job, after) ?? Infinity };
  return time < memory.next.tick ? { due: null, missed: null } : dueTicks(job, after, time, LATE_MS_MAX);
}

function isOurTurn({ job, state, world, memory, voters }: JobWork): boolean {
  // Until we know the other clocks, the tick may be due only by our own.
  const heard = voters.filter((peer) => state.clocks.has(peer)).length;
  if (heard < voters.length && memory.waited <= TURN_WAKES) return false;
  if (job.isAtMostOnce && heard < majorityIn(world)) return false;
  const runners = runnersOf(world, job);
  const rank = typeof runners === 'string' ? -1 : runners.indexOf(world.self);
  return rank >= 0 && memory.waited > rank * TURN_WAKES;
}

/** Becomes a candidate, unless the tick already has one. */
function stand(work: JobWork, tick: number): void {
  const { job, memory, world, time } = work;
  const { ballot } = memory;
  const fresh: Ballot = { tick, round: 0, votes: { [world.self]: world.self }, isClosed: false };
  if (ballot === null || ballot.tick < tick) [memory.ballot, memory.asked] = [fresh, 0];
  else if (ballot.tick > time + AHEAD_MS_MAX)
    memory.problem = 'the clock went back after a later tick. Remove the job and add it again';
  else if (ballot.tick > tick || ballot.isClosed || canBeWon(work, ballot)) return;
  else if (!job.isAtMostOnce) memory.ballot = { ...fresh, round: ballot.round + 1 };
  else if (ballot.votes[world.self] === undefined)
    memory.ballot = { ...ballot, votes: { ...ballot.votes, ...fresh.votes } };
  else memory.problem = 'the elected host became unreachable';
}

function hasWon({ job, world, memory, voters }: JobWork, ballot: Ballot): boolean {
  if (ballot.votes[world.self] !== world.self) return false;
  const supporters = supportersOf(ballot, world.self);
  if (job.isAtMostOnce)
    return world.peers.filter(({ peer }) => supporters.has(peer)).length >= majorityIn(world);
  // A vote for a rival is never passed over, or two candidates that cannot hear each other would both give up waiting.
  const isSilent = (peer: PeerId): boolean =>
    ballot.votes[peer] === undefined && (memory.ignored.get(peer) ?? 0) > IGNORED_MAX;
  return voters.every((peer) => supporters.has(peer) || isSilent(peer)) || memory.asked > ASKS_MAX;
}

/** Without a majority rule, a candidate needs every vote, including those given to a rival that has disappeared. */
function canBeWon(work: JobWork, ballot: Ballot): boolean {
  const reachable = reachableCandidates(work, ballot);
  const needsAll = !work.job.isAtMostOnce && reachable.includes(work.world.self);
  return reachable.length >= (needsAll ? candidatesIn(ballot).length : 1);
}

/** A candidate that one of our voters reaches may win without us, so it counts as reachable. */
function reachableCandidates({ voters, memory }: JobWork, ballot: Ballot): readonly PeerId[] {
  const isVouched = (peer: PeerId): boolean =>
    memory.waited - (memory.vouched.get(peer) ?? -Infinity) <= TURN_WAKES;
  return candidatesIn(ballot).filter((peer) => voters.includes(peer) || isVouched(peer));
}

function reportMissed(work: JobWork, range: TickRange): void {
  const reason = work.memory.problem ?? 'no host was ready at that time';
  report(work, gapOf({ state: 'missed', reason, endedAt: work.time }, range));
}
