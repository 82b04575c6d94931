import type { PeerId } from '../../ids.ts';
import type { Job } from '../../ledger/jobs/job-types.ts';
import { isClockSet } from '../schedule/schedule.ts';
import { mergeRuns, pruneRuns } from './history.ts';
import type { JobMemory, JobsEffect, JobsState, JobsWorld } from './jobs-state.ts';
import type { JobRun } from './run-types.ts';

export const REASON_CHARS_MAX = 300;

/** One job's part of a step. */
export type JobWork = {
  readonly job: Job;
  readonly world: JobsWorld;
  readonly state: JobsState;
  /** See `clusterTime`. */
  readonly time: number;
  readonly voters: readonly PeerId[];
  readonly memory: { -readonly [Field in keyof JobMemory]: JobMemory[Field] };
  readonly effects: JobsEffect[];
  /** The peers that get the record after the step, and whether each should reply. */
  readonly tell: Map<PeerId, boolean>;
};

export function addRuns({ job, world, state, time, memory }: JobWork, runs: readonly JobRun[]): void {
  const isLive = ({ id }: JobRun): boolean =>
    state.own.has(id) ||
    world.peers.some(({ facts }) => facts?.oneOffs.some(({ dyno }) => dyno === id) === true);
  memory.runs = pruneRuns(
    mergeRuns(job, [...memory.runs, ...runs]),
    isClockSet(time) ? time : Infinity,
    isLive,
  );
}

/** Records what this peer did or noticed, and tells the other peers. */
export function announce(work: JobWork, run: JobRun): void {
  addRuns(work, [{ ...run, reason: run.reason?.slice(0, REASON_CHARS_MAX) ?? null }]);
  for (const peer of work.voters) work.tell.set(peer, false);
}

/** Like `announce`, with a line in the app's log. */
export function report(work: JobWork, run: JobRun): void {
  announce(work, run);
  work.effects.push({ tag: 'log', job: work.job, run });
}

/** Whether this peer reports what all peers notice. */
export function isReporter({ voters, world }: JobWork): boolean {
  return voters.every((peer) => peer >= world.self);
}
