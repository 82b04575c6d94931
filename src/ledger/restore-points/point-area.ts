import { fromValues } from '../../lib/collections/from-values.ts';
import type { App } from '../apps/app-types.ts';
import type { Area } from '../area.ts';
import { writtenBy } from '../register.ts';
import { advanceJob, forgetPoint, settlePoint, startJob } from './decide-points.ts';
import { pointBodies } from './point-bodies.ts';
import type { PointBody, PointCommand, PointJob } from './point-types.ts';
import { runningJob } from './points.ts';
import { dataHosts } from './data-hosts.ts';

/** A job spans several apps, so all jobs take turns at one peer. */
const home = (): string => 'restore points';

const runningJobs = fromValues((app: App): readonly PointJob[] => {
  const job = runningJob(app);
  return job === null ? [] : [job];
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
  duties: (view) =>
    [...new Map(runningJobs(view.apps).map((job) => [job.id, job])).values()].map((job) => {
      const [host = job.peer] = dataHosts(view, job);
      return {
        kind: 'point',
        key: `point/${job.id}`,
        needsDisk: true,
        ...(host !== undefined && { host }),
      };
    }),
};
