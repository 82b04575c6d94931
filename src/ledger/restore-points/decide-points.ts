import { PlatformError } from '../../errors.ts';
import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import { isRestoring } from '../images/image-trial.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { PointJob, PointReason, RestorePoint, SavedApp } from './point-types.ts';
import { findPoint, pointsOf, runningJob, unfinishedIn } from './points.ts';

/** Each reason has a separate limit, so that neither backups nor retries displace the way back from an update. */
export const POINTS_KEPT: Readonly<Record<PointReason, number>> = {
  update: 5,
  manual: 3,
  return: 3,
  retry: 3,
};

export function startJob(fold: Fold, { job }: CommandOf<'point.start'>): readonly OpDraft[] {
  const apps = job.apps.map((id) => mustApp(fold, id).app);
  if (apps.some((app) => app.restorePoints?.job?.id === job.id)) return [];
  const busy = apps.find((app) => runningJob(app) !== null || (isRestoring(app) && job.only === undefined));
  if (busy !== undefined)
    throw new PlatformError('conflict', `"${busy.name}" is already being backed up or restored`, {
      hint: `Try again when that has ended. See \`kith updates -a ${busy.name}\``,
    });
  const number = 1 + Math.max(0, ...apps.map((app) => app.restorePoints?.job?.number ?? 0));
  return apps.map(({ id }) => jobDraft(fold, id, { ...job, number, stage: 'preparing', error: null }));
}

export function advanceJob(
  fold: Fold,
  { id, from, stage, error, saved }: CommandOf<'point.advance'>,
): readonly OpDraft[] {
  return [...fold.view.apps.values()].flatMap((app) => {
    const job = runningJob(app);
    if (job?.id !== id || job.stage !== from) return [];
    const share = saved[app.id];
    return [
      ...(share === undefined ? [] : addPoint(fold, app, job, share)),
      jobDraft(fold, app.id, { ...job, stage, error }),
    ];
  });
}

export function settlePoint(
  fold: Fold,
  { apps, id, outcome }: CommandOf<'point.settle'>,
): readonly OpDraft[] {
  return apps.flatMap((app) => {
    const point = findPoint(mustApp(fold, app).app, id);
    return point === undefined || point.outcome === outcome
      ? []
      : pointDraft(fold, app, id, { ...point, outcome });
  });
}

export function forgetPoint(fold: Fold, { id }: CommandOf<'point.forget'>): readonly OpDraft[] {
  const apps = [...fold.view.apps.values()].filter((app) => !app.destroyed && findPoint(app, id));
  const busy = apps.find(
    (app) =>
      runningJob(app) !== null ||
      (unfinishedIn(pointsOf(app))?.id === id && findPoint(app, id)?.outcome === 'open'),
  );
  if (busy !== undefined)
    throw new PlatformError(
      'conflict',
      `Cannot delete ${id}: "${busy.name}" is being updated, backed up or restored`,
      {
        hint: `Try again when that has ended. See \`kith updates -a ${busy.name}\``,
      },
    );
  return apps.map((app) => pointDraft(fold, app.id, id, null));
}

function addPoint(fold: Fold, app: App, job: PointJob, share: SavedApp): readonly OpDraft[] {
  const { id, number, apps, reason, user, at, revision, to } = job;
  const outcome = (reason === 'update' && !job.isUnattended) || reason === 'return' ? 'open' : 'succeeded';
  const alike = pointsOf(app).filter((point) => point.reason === reason && point.isEmpty === job.isEmpty);
  const lastSuccess = alike.find((point) => point.outcome === 'succeeded')?.number ?? 0;
  // In a series of failures, only the first point has data that none of them has touched.
  const untouched = alike.findLast((point) => point.number > lastSuccess);
  const displaced = alike
    .slice(POINTS_KEPT[reason] - 1)
    .filter((point) => point.id !== to && point !== untouched);
  return [
    pointDraft(fold, app.id, id, {
      id,
      number,
      apps,
      reason,
      user,
      at,
      revision,
      to,
      outcome,
      ...(job.isEmpty && { isEmpty: true }),
      ...share,
    }),
    ...displaced.map((point) => pointDraft(fold, app.id, point.id, null)),
  ];
}

function jobDraft(fold: Fold, app: AppId, job: PointJob): OpDraft {
  return { parents: headsOf(mustApp(fold, app).state.pointJob), body: { kind: 'point.job', app, job } };
}

function pointDraft(fold: Fold, app: AppId, id: string, point: RestorePoint | null): OpDraft {
  return {
    parents: headsOf(mustApp(fold, app).state.points.get(id)),
    body: { kind: 'point.set', app, id, point },
  };
}
