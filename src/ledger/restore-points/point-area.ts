import { fromValues } from '../../lib/collections/from-values.ts';
import type { App } from '../apps/app-types.ts';
import type { Area } from '../area.ts';
import { FORMAT_WITH_PROJECTS } from '../format.ts';
import { writtenBy } from '../register.ts';
import { advanceJob, forgetPoint, settlePoint, startJob } from './decide-points.ts';
import { pointBodies } from './point-bodies.ts';
import type { PointBody, PointCommand } from './point-types.ts';
import { runningJob } from './points.ts';

/** A job spans several apps, so all jobs take turns at one peer. */
const home = (): string => 'restore points';

const runningIds = fromValues((app: App): readonly string[] => {
  const job = runningJob(app);
  return job === null ? [] : [job.id];
});

export const pointArea: Area<PointBody, PointCommand> = {
  bodies: pointBodies,
  folds: {
    'point.job': (app, op, { job }) => app.set({ pointJob: writtenBy(op, app.state.pointJob, job) }),
    'point.set': (app, op, { id, point }) => {
      const { points } = app.state;
      app.set({ points: new Map(points).set(id, writtenBy(op, points.get(id), point)) });
    },
  },
  commands: {
    'point.start': { home, decide: startJob },
    'point.advance': { home, decide: advanceJob },
    'point.forget': { home, decide: forgetPoint },
    'point.settle': { home, decide: settlePoint },
  },
  duties: ({ apps }) =>
    [...new Set(runningIds(apps))].map((id) => ({
      kind: 'point',
      key: `point/${id}`,
      format: FORMAT_WITH_PROJECTS,
      needsDisk: true,
    })),
};
