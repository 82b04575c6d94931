import { PlatformError } from '../../errors.ts';
import type { AppState } from '../apps/app-state.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { JOBS_MAX, type PauseWish } from './job-types.ts';
import { jobKey, jobsOf, mustFindJob, waitsForStart } from './jobs-of.ts';
import { jobName } from '../../lib/text/job-name.ts';

export function addJob(fold: Fold, command: CommandOf<'job.add'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { job, spec } = command;
  const body = { kind: 'job.add', app: app.id, job, spec } as const;
  if (command.replaces === true) return [{ parents: headsOf(state.jobs.get(job)?.added), body }];
  if (state.jobs.has(job)) return []; // A retried request.
  const hint = 'See `kith schedule -a APP`, and remove a job with `kith schedule:remove JOB -a APP`';
  const same = jobsOf(app).find((other) => jobKey(other) === jobKey(spec));
  if (same !== undefined)
    throw new PlatformError('conflict', `Job ${jobName(same)} already runs on this schedule`, {
      hint,
    });
  if (app.jobs.size >= JOBS_MAX)
    throw new PlatformError('invalid_params', `App "${app.name}" has reached the limit of ${JOBS_MAX} jobs`, {
      hint,
    });
  return [{ parents: [], body }];
}

export function removeJob(fold: Fold, command: CommandOf<'job.remove'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const job = mustFindJob(app, command.job);
  const { id, source } = job;
  if (source === 'app.json') {
    throw new PlatformError('conflict', `Cannot remove job ${jobName(job)}: it comes from app.json`, {
      hint: 'Remove it from "cron" in app.json, and deploy',
    });
  }
  return [
    { parents: headsOf(state.jobs.get(id)?.added), body: { kind: 'job.remove', app: app.id, job: id } },
  ];
}

export function pauseJobs(fold: Fold, command: CommandOf<'job.pause'>): readonly OpDraft[] {
  return pauseDrafts(mustApp(fold, command.app), command);
}

export function pauseDrafts(
  { state, app }: { readonly state: AppState; readonly app: App },
  { isPaused, byStop }: PauseWish,
): readonly OpDraft[] {
  const wasPaused = app.jobPause?.isPaused === true;
  const isOwn = wasPaused && !waitsForStart(app);
  // A user who pauses the jobs of a stopped app takes the pause over.
  const isDue = isPaused ? (byStop ? !wasPaused : !isOwn) : byStop ? waitsForStart(app) : wasPaused;
  if (!isDue) return [];
  const body = { kind: 'job.pause', app: app.id, isPaused, ...(byStop && { byStop }) } as const;
  return [{ parents: headsOf(state.jobPause), body }];
}
