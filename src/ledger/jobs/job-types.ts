import type { AppId, JobId } from '../../ids.ts';
import type { Schedule } from '../../dynos/schedule/schedule-types.ts';

/** What happens at a tick while an earlier run continues. The names are Dokku's. */
export const OVERLAPS = ['forbid', 'allow', 'replace'] as const;
export type Overlap = (typeof OVERLAPS)[number];

/** Per app, for `schedule:add` and for app.json each. */
export const JOBS_MAX = 50;
export const JOB_COMMAND_CHARS_MAX = 4_096;
/** The longest life of a one-off dyno. */
export const JOB_SECONDS_MAX = 24 * 3_600;
/** Heroku Scheduler's name for its dynos. */
export const JOB_TYPE = 'scheduler';

export type JobSpec = Schedule & {
  readonly command: string;
  /** Names the dyno, which gets the volumes of this process type. */
  readonly type: string;
  readonly size: string;
  readonly timeoutSeconds: number;
  readonly overlap: Overlap;
  readonly isAtMostOnce: boolean;
  /** See `OneOffRequest`. */
  readonly skipsEntrypoint?: true;
};

/** A scheduled job. Its runs are not in the ledger: see `src/dynos/jobs/step-jobs.ts`. */
export type Job = JobSpec & {
  readonly id: JobId;
  readonly app: AppId;
  readonly source: 'user' | 'app.json';
  /** Wall ms. Only later ticks count. */
  readonly createdAt: number;
  readonly pause?: JobPause;
};

/** `byStop` marks a pause that the app's Stop made, and that its Start ends. Agents before format 24 see a plain pause. */
export type PauseWish = { readonly isPaused: boolean; readonly byStop?: true };

/** The latest pause or resumption of an app's jobs. `at` is in wall ms. */
export type JobPause = PauseWish & { readonly at: number };

export type JobBody =
  | ({ readonly kind: 'job.pause'; readonly app: AppId } & PauseWish)
  | { readonly kind: 'job.add'; readonly app: AppId; readonly job: JobId; readonly spec: JobSpec }
  | { readonly kind: 'job.remove'; readonly app: AppId; readonly job: JobId };

export type JobCommand =
  /** With `byStop`, it leaves a user's own pause as it is. */
  | ({ readonly type: 'job.pause'; readonly app: AppId } & PauseWish)
  | {
      readonly type: 'job.add';
      readonly app: AppId;
      readonly job: JobId;
      readonly spec: JobSpec;
      /** `job` exists, and gets this spec. It keeps its runs. */
      readonly replaces?: boolean;
    }
  | { readonly type: 'job.remove'; readonly app: AppId; readonly job: JobId };
