import type { App } from '../apps/app-types.ts';
import type { BackupRun } from '../backups/backup-types.ts';
import type { Register } from '../register.ts';
import {
  JOB_STAGES,
  RUNNING_STAGES,
  type PointHead,
  type PointJob,
  type RestorePoint,
  type RestorePoints,
} from './point-types.ts';

export const POINT_ID_CHARS = 8;

/** After a split, the side that got further with a job wins, regardless of clocks. */
export function toRestorePoints(
  jobs: Register<PointJob>,
  registers: ReadonlyMap<string, Register<RestorePoint | null>>,
): { readonly restorePoints?: RestorePoints } {
  if (jobs.length === 0 && registers.size === 0) return {};
  const [job = null] = jobs
    .map(({ value }) => value)
    .sort((a, b) => newestFirst(a, b) || JOB_STAGES.indexOf(b.stage) - JOB_STAGES.indexOf(a.stage));
  const points = [...registers.values()].flatMap(([write]) => write?.value ?? []).sort(newestFirst);
  return { restorePoints: { job, points } };
}

export function newestFirst(a: PointHead, b: PointHead): number {
  return b.number - a.number || Number(a.id < b.id) - Number(a.id > b.id);
}

export function pointsOf(app: App): readonly RestorePoint[] {
  return app.restorePoints?.points ?? [];
}

export function findPoint(app: App, id: string | null): RestorePoint | undefined {
  return pointsOf(app).find((point) => point.id === id);
}

export function runningJob({ destroyed, restorePoints }: App): PointJob | null {
  const job = restorePoints?.job;
  return !destroyed && job != null && RUNNING_STAGES.includes(job.stage) ? job : null;
}

/** Whether a job keeps the app's dynos stopped. */
export function isHeldByJob(app: App): boolean {
  const job = runningJob(app);
  return job?.holds === true && job.stage !== 'preparing';
}

/** Whether a point has this run of a backup schedule, or its job may still be running for all that this peer knows. */
export function needsRun(app: App | undefined, { id, point }: BackupRun): boolean {
  if (app === undefined || point === undefined) return false;
  const isPending = point > (app.restorePoints?.job?.number ?? 0) || point === runningJob(app)?.number;
  return isPending || pointsOf(app).some(({ volumes }) => volumes.some(({ run }) => run === id));
}

/** The point before the latest update or return, unless that has succeeded. */
export function unfinishedIn(points: readonly RestorePoint[]): RestorePoint | null {
  const latest = points.find(({ reason }) => reason === 'update' || reason === 'return');
  return latest === undefined || latest.outcome === 'succeeded' ? null : latest;
}
