import type { BodyOf } from '../../../src/api/endpoint.ts';
import { jobEndpoints } from '../../../src/api/endpoints/jobs.ts';
import { jobResource, jobRunResource, type JobResource } from '../../../src/api/dynos/job.ts';
import type { JobRunResource } from '../../../src/api/dynos/job.ts';
import type { Job } from '../../../src/ledger/jobs/job-types.ts';
import { jobIdOf, jobKey, jobsOf, mustFindJob } from '../../../src/ledger/jobs/jobs-of.ts';
import { mustBeReal } from '../../../src/ledger/settings/standing.ts';
import { toJobSpec } from '../../../src/dynos/schedule/job-fields.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { jobName } from '../../../src/lib/text/job-name.ts';
import { outputPermission } from '../server-output.ts';

export const jobRoutes = [
  route(jobEndpoints.list, (request) => ok(jobsOf(request.app()).map((job) => shown(request, job)))),
  route(jobEndpoints.create, create),
  route(jobEndpoints.info, info),
  route(jobEndpoints.destroy, destroy),
  route(jobEndpoints.run, runNow),
  route(jobEndpoints.pause, pause),
];

async function create(
  request: ApiRequest,
  fields: BodyOf<typeof jobEndpoints.create>,
): Promise<Reply<JobResource>> {
  const [app, spec] = [request.app(), toJobSpec(fields, 'forbid')];
  const same = app.jobs.values().find((each) => fields.replace === true && jobKey(each) === jobKey(spec));
  const id = same?.id ?? jobIdOf(request.freshId('job'));
  await request.command({ type: 'job.add', app: app.id, job: id, spec, replaces: same !== undefined });
  const job = mustFindJob(request.app(), id);
  logAction(request, job, same === undefined ? 'added' : 'changed');
  return created(shown(request, job));
}

async function info(request: ApiRequest): Promise<Reply<JobResource>> {
  const job = found(request);
  const resource = shown(request, job);
  if (outputPermission(request.view(), request.caller, request.app()) === null) return ok(resource);
  const linesByRun = await request.api.endings.runLines(job.app, job.id);
  const runs = resource.runs.map((run) => {
    const lines = linesByRun.get(run.id) ?? [];
    return lines.length === 0 ? run : { ...run, last_lines: lines };
  });
  return ok({ ...resource, runs });
}

async function destroy(request: ApiRequest): Promise<Reply<JobResource>> {
  const job = found(request);
  const resource = shown(request, job);
  await request.command({ type: 'job.remove', app: job.app, job: job.id });
  logAction(request, job, 'removed');
  return ok(resource);
}

async function runNow(request: ApiRequest): Promise<Reply<JobRunResource>> {
  const job = found(request);
  mustBeReal(request.view(), 'run a job');
  const run = await request.api.jobs.runNow(job, request.freshId('run'));
  logAction(request, job, 'started');
  return created(jobRunResource(request.view(), run));
}

async function pause(
  request: ApiRequest,
  { paused }: BodyOf<typeof jobEndpoints.pause>,
): Promise<Reply<{ readonly paused: boolean }>> {
  await request.command({ type: 'job.pause', app: request.app().id, isPaused: paused });
  return ok({ paused });
}

function logAction({ api, context }: ApiRequest, job: Job, action: string): void {
  api.logs.append({
    app: job.app,
    source: 'app',
    process: 'api',
    text: `Job ${jobName(job)} ${action} by user ${context.user}`,
  });
}

function found(request: ApiRequest): Job {
  return mustFindJob(request.app(), request.param('job'));
}

function shown(request: ApiRequest, job: Job): JobResource {
  const { jobs } = request.api;
  const status = { runs: jobs.runsOf(job.id), problem: jobs.problemOf(job), now: Date.now() };
  return jobResource(request.view(), request.peers(), request.app(), job, status);
}
