/*
 * The scheduler: a pure state machine beside `stepPeer`. The ledger says which jobs exist. Their runs would grow it
 * without end, so each job has a small record instead, which peers merge: the latest ballot and the recent runs.
 *
 * 1. A tick is due when the peers' median clock has passed it and the history does not have it (`elect.ts`).
 * 2. The best ranked peer with room asks for votes (`ballot.ts`). Others follow in turn if it does not.
 * 3. It needs the votes of the peers that it reaches, or of most members if the job runs at most once.
 * 4. It stores the run, tells the others, and starts a one-off dyno (`run-life.ts`).
 * 5. Peers compare digests to repair lost messages (`sync-jobs.ts`, `history.ts`).
 */
import type { PeerId } from '../../ids.ts';
import type { Job } from '../../ledger/jobs/job-types.ts';
import { isClockSet } from '../schedule/schedule.ts';
import type { Step } from '../../step.ts';
import { candidatesIn, type Ballot } from './ballot.ts';
import { hearBallot, pursueTick, runIfElected, vote } from './elect.ts';
import { AHEAD_MS_MAX } from './history.ts';
import { clusterTime, votersIn } from './job-peers.ts';
import { addRuns, type JobWork } from './job-work.ts';
import { NEW_MEMORY } from './jobs-state.ts';
import type { JobMemory, JobsEffect, JobsEvent, JobsMessage, JobsState, JobsWorld } from './jobs-state.ts';
import { beginRun, followDyno, watchRuns } from './run-life.ts';
import type { JobRun } from './run-types.ts';
import { digestOf, sendDigests, syncJobs } from './sync-jobs.ts';

export function stepJobs(before: JobsState, event: JobsEvent, world: JobsWorld): Step<JobsState, JobsEffect> {
  const { state, effects: shared } = stepShared(before, event, world);
  const [jobs, own] = [new Map(state.jobs), new Set(state.own)];
  const effects: JobsEffect[] = [];
  for (const job of world.jobs) {
    const step = stepJob(state, event, world, job);
    jobs.set(job.id, step.state);
    effects.push(...step.effects);
  }
  for (const effect of effects) if (effect.tag === 'start') own.add(effect.run.id);
  return { state: { ...state, jobs, own }, effects: [...effects, ...shared] };
}

/** The part of a step that concerns no single job. */
function stepShared(state: JobsState, event: JobsEvent, world: JobsWorld): Step<JobsState, JobsEffect> {
  if (event.tag === 'wake') return syncJobs(state, world);
  if (event.tag === 'message') {
    const { from, message } = event;
    const clocks = new Map(state.clocks).set(from, message.wall - world.now.mono);
    const isAsked = message.t === 'digests' && message.wantsReply;
    return { state: { ...state, clocks }, effects: isAsked ? [sendDigests(state, world, from, false)] : [] };
  }
  const own = new Set(state.own);
  if (event.tag === 'started') own.add(event.run);
  if (event.tag === 'ended') own.delete(event.run);
  return { state: { ...state, own }, effects: [] };
}

function stepJob(
  state: JobsState,
  event: JobsEvent,
  world: JobsWorld,
  job: Job,
): Step<JobMemory, JobsEffect> {
  const before = state.jobs.get(job.id) ?? NEW_MEMORY;
  const time = clusterTime(state, world, job);
  const voters = votersIn(world).map(({ peer }) => peer);
  const work: JobWork = {
    job,
    world,
    state,
    time,
    voters,
    memory: { ...before },
    effects: [],
    tell: new Map(),
  };
  const mayAct = world.isReady && (state.awaySince.size === 0 || world.now.mono >= state.patientUntil);
  if (!job.isAtMostOnce) work.memory.ballot = unlessAhead(before.ballot, time);

  if (event.tag === 'message') receive(work, event.from, event.message);
  if (event.tag === 'started' || event.tag === 'ended') followDyno(work, event);
  if (event.tag === 'runNow' && event.job === job.id)
    beginRun(work, { id: event.run, tick: time, isManual: true });
  if (event.tag === 'wake' && mayAct) {
    dropFutureGaps(work);
    watchRuns(work);
    pursueTick(work);
  }
  vote(work);
  if (mayAct) runIfElected(work);
  return { state: work.memory, effects: [...persists(work, before), ...sends(work), ...work.effects] };
}

function receive(work: JobWork, from: PeerId, message: JobsMessage): void {
  const { job, memory, time } = work;
  if (message.t === 'digests') {
    const theirs = message.digests[job.id];
    if (theirs !== undefined && theirs !== digestOf(memory.runs)) work.tell.set(from, false);
  } else if (message.job === job.id) {
    const { ballot, runs } = message.record;
    hearBallot(work, from, unlessAhead(ballot, time), message.reaches);
    if (digestOf(runs) !== digestOf(memory.runs)) addRuns(work, runs);
    if (message.wantsReply) work.tell.set(from, false);
  }
}

/** A tick that was missed only by a clock that was ahead must still run when its time comes. */
function dropFutureGaps(work: JobWork): void {
  const { memory, time } = work;
  const kept = memory.runs.filter(({ peer, lastTick }) => peer !== null || lastTick <= time + AHEAD_MS_MAX);
  if (isClockSet(time) && kept.length < memory.runs.length) memory.runs = kept;
}

function unlessAhead(ballot: Ballot | null, time: number): Ballot | null {
  return ballot !== null && ballot.tick <= time + AHEAD_MS_MAX ? ballot : null;
}

/** To spare SD cards, other peers' votes and the name of a dyno wait for the next write. */
function persists({ job, world, memory }: JobWork, before: JobMemory): readonly JobsEffect[] {
  const promiseIn = (ballot: Ballot | null): string =>
    [ballot?.tick, ballot?.round, ballot?.votes[world.self], ballot?.isClosed].join();
  const statesIn = (runs: readonly JobRun[]): string =>
    runs.map((run) => [run.id, run.state, run.lastTick].join()).join();
  const { ballot, runs } = memory;
  const changes = {
    ...(job.isAtMostOnce && promiseIn(ballot) !== promiseIn(before.ballot) ? { ballot } : {}),
    ...(runs !== before.runs && statesIn(runs) !== statesIn(before.runs) ? { runs } : {}),
  };
  return Object.keys(changes).length === 0 ? [] : [{ tag: 'persist', job: job.id, changes }];
}

function sends({ job, world, memory, tell, voters }: JobWork): readonly JobsEffect[] {
  if (tell.size === 0) return [];
  const reaches =
    memory.ballot === null ? [] : candidatesIn(memory.ballot).filter((peer) => voters.includes(peer));
  const record = { ballot: memory.ballot, runs: memory.runs };
  return [...tell]
    .filter(([to]) => to !== world.self)
    .map(([to, wantsReply]) => ({
      tag: 'send',
      to,
      message: { t: 'record', wall: world.now.wall, wantsReply, job: job.id, record, reaches },
    }));
}
