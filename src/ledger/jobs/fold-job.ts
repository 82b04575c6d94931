import type { AppId, JobId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Job, JobBody, JobPause, JobSpec, PauseWish } from './job-types.ts';

/** Removal is permanent. A job that is added again gets a new id. */
export type JobState = { readonly added: Register<JobSpec>; readonly removed: boolean };

const NEW: JobState = { added: [], removed: false };

export function applyJob(
  state: JobState = NEW,
  op: FoldOp,
  body: Exclude<JobBody, { kind: 'job.pause' }>,
): JobState {
  if (body.kind === 'job.remove') return { ...state, removed: true };
  return { ...state, added: writtenBy(op, state.added, body.spec) };
}

export function toJobs(app: AppId, states: ReadonlyMap<JobId, JobState>): ReadonlyMap<JobId, Job> {
  const jobs = new Map<JobId, Job>();
  for (const [id, { added, removed }] of states) {
    const [latest] = added;
    if (removed || latest === undefined) continue;
    jobs.set(id, { ...latest.value, id, app, source: 'user', createdAt: latest.hlc.ms });
  }
  return jobs;
}

/** A user's own pause outlasts a concurrent Stop or Start. */
export function toJobPause(writes: Register<PauseWish>): JobPause | null {
  const own = writes.find(({ value }) => value.isPaused && value.byStop !== true);
  const latest = writes[0]?.value.byStop === true ? (own ?? writes[0]) : writes[0];
  return latest === undefined ? null : { ...latest.value, at: latest.hlc.ms };
}
