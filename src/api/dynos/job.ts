import type { JobRun, RunState } from '../../dynos/jobs/run-types.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Job, Overlap } from '../../ledger/jobs/job-types.ts';
import { runsWithoutItsJobs, waitsForStart } from '../../ledger/jobs/jobs-of.ts';
import type { View } from '../../ledger/view.ts';
import { nextTick } from '../../dynos/schedule/schedule.ts';
import { MARKER_VAR } from '../../lib/settings/compose-marker.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { unmountedField, type TypeMounts } from './type-mounts.ts';

/** `GET /kith/apps/:app/jobs` lists these. */
export type JobResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly schedule: string;
  readonly time_zone: string;
  readonly command: string;
  readonly type: string;
  /** Present if the app has volumes that the job does not get. */
  readonly unmounted?: readonly TypeMounts[];
  readonly size: string;
  readonly timeout_seconds: number;
  readonly concurrency_policy: Overlap;
  readonly at_most_once: boolean;
  /** Present if the command runs without the image's entrypoint. */
  readonly skip_entrypoint?: true;
  readonly source: Job['source'];
  readonly created_at: string;
  /** Present while the app's jobs are paused. */
  readonly paused?: true;
  readonly next_run_at: string | null;
  /** Why the job could not run now. */
  readonly problem: string | null;
  /** Latest first. */
  readonly runs: readonly JobRunResource[];
};

export type JobRunResource = {
  readonly id: string;
  readonly state: RunState;
  readonly scheduled_at: string;
  /** The last of several ticks in a row that were missed or skipped. */
  readonly scheduled_until: string | null;
  readonly manual: boolean;
  readonly peer: { readonly id: string; readonly name: string } | null;
  readonly dyno: string | null;
  readonly started_at: string | null;
  readonly ended_at: string | null;
  readonly exit_status: number | null;
  readonly reason: string | null;
  /** The end of its output. Only in `GET /kith/apps/:app/jobs/:job`, for a caller who may read the app's output. */
  readonly last_lines?: readonly string[];
};

type JobStatus = { readonly runs: readonly JobRun[]; readonly problem: string | null; readonly now: number };

export function jobResource(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  job: Job,
  { runs, problem, now }: JobStatus,
): JobResource {
  const isPaused = job.pause?.isPaused === true;
  return {
    id: job.id,
    app: appRef(app),
    schedule: job.cron,
    time_zone: job.zone,
    command: job.command,
    type: job.type,
    ...unmountedField(view, peers, { app, type: job.type, slug: currentSlug(app) }),
    size: job.size,
    timeout_seconds: job.timeoutSeconds,
    concurrency_policy: job.overlap,
    at_most_once: job.isAtMostOnce,
    ...(job.skipsEntrypoint && { skip_entrypoint: true }),
    source: job.source,
    created_at: isoTime(job.createdAt),
    ...(isPaused && { paused: true }),
    next_run_at: isPaused ? null : timeOrNull(nextTick(job, now)),
    problem: isPaused ? whyPaused(app) : problem,
    runs: runs.map((run) => jobRunResource(view, run)),
  };
}

function whyPaused(app: App): string {
  const resume = `\`kith schedule:resume -a ${app.name}\``;
  if (!waitsForStart(app)) return `it is paused until ${resume}`;
  if (runsWithoutItsJobs(app)) return `it was paused when the app was stopped. To resume it, run ${resume}`;
  const orCompose = app.config.has(MARKER_VAR) ? ', or run `kith compose:up`' : '';
  return `the app is stopped. To start it and its jobs, click Start in the dashboard${orCompose}`;
}

export function jobRunResource({ members }: View, run: JobRun): JobRunResource {
  return {
    id: run.id,
    state: run.state,
    scheduled_at: isoTime(run.tick),
    scheduled_until: run.lastTick > run.tick ? isoTime(run.lastTick) : null,
    manual: run.isManual,
    peer: run.peer === null ? null : { id: run.peer, name: members.get(run.peer)?.name ?? run.peer },
    dyno: run.dyno,
    started_at: timeOrNull(run.startedAt),
    ended_at: timeOrNull(run.endedAt),
    exit_status: run.status,
    reason: run.reason,
  };
}

function timeOrNull(ms: number | null): string | null {
  return ms === null ? null : isoTime(ms);
}
