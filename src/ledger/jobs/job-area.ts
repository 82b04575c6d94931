import { anywhere, type AppFold, type Area } from '../area.ts';
import { writtenBy } from '../register.ts';
import { addJob, pauseJobs, removeJob } from './decide-job.ts';
import { applyJob } from './fold-job.ts';
import { jobBodies } from './job-bodies.ts';
import type { JobBody, JobCommand } from './job-types.ts';

const foldJob: AppFold<Exclude<JobBody, { kind: 'job.pause' }>> = (app, op, body) =>
  app.change('jobs', body.job, (job) => applyJob(job, op, body));

export const jobArea: Area<JobBody, JobCommand> = {
  bodies: jobBodies,
  folds: {
    'job.add': foldJob,
    'job.remove': foldJob,
    'job.pause': (app, op, { isPaused, byStop }) =>
      app.set({ jobPause: writtenBy(op, app.state.jobPause, { isPaused, ...(byStop && { byStop }) }) }),
  },
  commands: {
    'job.add': { home: anywhere, decide: addJob },
    'job.remove': { home: anywhere, decide: removeJob },
    'job.pause': { home: anywhere, decide: pauseJobs },
  },
};
