import type { JobId, PeerId } from '../../ids.ts';

/** `lost`: the result is unknown. `missed`: no peer could start it. `skipped`: an earlier run had not ended. */
export const RUN_STATES = ['running', 'succeeded', 'failed', 'lost', 'missed', 'skipped'] as const;
export type RunState = (typeof RUN_STATES)[number];

/** An entry in a job's history: one dyno, or consecutive ticks that got none. Times are wall ms. */
export type JobRun = {
  /** The same on all peers. If the run has a dyno, this is also the dyno's id. */
  readonly id: string;
  /** Grows with each change, so that peers keep the latest. */
  readonly revision: number;
  readonly state: RunState;
  /** For a manual run, the time of the request. */
  readonly tick: number;
  /** Later than `tick` if several ticks in a row were missed or skipped. */
  readonly lastTick: number;
  readonly isManual: boolean;
  /** Null if missed or skipped. */
  readonly peer: PeerId | null;
  /** Such as `scheduler.1234`. Null until the dyno has started. */
  readonly dyno: string | null;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  readonly status: number | null;
  /** Why the run did not succeed. */
  readonly reason: string | null;
};

/** A job's recent runs in the whole cluster, latest first. */
export type RunsOf = (job: JobId) => readonly JobRun[];
