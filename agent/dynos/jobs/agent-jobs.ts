import { PlatformError } from '../../../src/errors.ts';
import type { JobId } from '../../../src/ids.ts';
import type { Jobs } from '../../../src/interfaces/jobs.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { presentFirst } from '../../../src/dynos/jobs/history.ts';
import { clusterTime, problemOf, runnersOf } from '../../../src/dynos/jobs/job-peers.ts';
import { WAKE_MS } from '../../../src/dynos/jobs/jobs-state.ts';
import { overlapOf } from '../../../src/dynos/jobs/run-life.ts';
import type { JobRun, RunsOf } from '../../../src/dynos/jobs/run-types.ts';
import type { Job } from '../../../src/ledger/jobs/job-types.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { jobsService, runJobService } from './job-services.ts';
import type { Scheduler, SchedulerParts } from './scheduler.ts';
import { jobName } from '../../../src/lib/text/job-name.ts';
import type { Chores } from '../../lib/chores/chores.ts';

/** Includes fetching the slug. */
const START_MS = 150_000;
/** How long a new job may take to reach its runner. */
const JOB_ARRIVES_MS = 5_000;

type JobsParts = Pick<SchedulerParts, 'world' | 'closing'> & {
  readonly chores: Chores;
  readonly hasJobs: () => boolean;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly when: When;
};

/** The scheduler as the API and other peers see it. */
export class AgentJobs implements Jobs {
  readonly #parts: JobsParts;
  readonly #scheduler: Scheduler;

  constructor(parts: JobsParts, scheduler: Scheduler) {
    this.#parts = parts;
    this.#scheduler = scheduler;
  }

  /** Call this after the last agent's dynos are adopted, or their runs count as lost. */
  serve(): void {
    const { mesh, chores, hasJobs } = this.#parts;
    serve(mesh, jobsService, (message, from) => this.#scheduler.dispatch({ tag: 'message', from, message }));
    serve(mesh, runJobService, ({ job, run }) => this.#runHere(job, run));
    chores.keep({
      name: 'wake jobs',
      watch: () => [hasJobs()],
      isDue: hasJobs,
      firstMs: WAKE_MS,
      everyMs: WAKE_MS,
      run: () => this.#scheduler.dispatch({ tag: 'wake' }),
    });
  }

  readonly runsOf: RunsOf = (job) => {
    const { state } = this.#scheduler;
    const time = clusterTime(state, this.#parts.world(), { isAtMostOnce: false });
    return presentFirst(state.jobs.get(job)?.runs ?? [], time);
  };

  problemOf(job: Job): string | null {
    return problemOf(this.#scheduler.state, this.#parts.world(), job);
  }

  async runNow(job: Job, id: string): Promise<JobRun> {
    const { mesh, closing } = this.#parts;
    const world = this.#parts.world();
    const earlier = this.#find(job.id, id)?.peer ?? null;
    const runners = earlier === null ? runnersOf(world, job) : [earlier];
    if (typeof runners === 'string')
      throw new PlatformError('conflict', `Cannot run job ${jobName(job)}: ${runners}`);
    const [peer = world.self] = runners;
    if (peer === world.self) return this.#runHere(job.id, id);
    return askPeer(
      mesh,
      peer,
      runJobService,
      { job: job.id, run: id },
      { withinMs: START_MS, signal: closing },
    );
  }

  async #runHere(jobId: JobId, id: string): Promise<JobRun> {
    const { when, world } = this.#parts;
    const findJob = (): Job | undefined => world().jobs.find((each) => each.id === jobId);
    await when(() => findJob() !== undefined, { withinMs: JOB_ARRIVES_MS });
    const job = findJob();
    const refusal = (why: string): PlatformError =>
      new PlatformError(
        'conflict',
        `Cannot run ${job === undefined ? 'the job' : `job ${jobName(job)}`}: ${why}`,
        {
          hint: `See \`kith schedule ${jobId} -a APP\``,
        },
      );
    if (job === undefined) throw refusal('the chosen host does not know it');
    if (this.#find(jobId, id) === undefined) {
      const overlap = overlapOf(job, this.runsOf(jobId));
      if (overlap !== null) throw refusal(overlap);
      this.#scheduler.dispatch({ tag: 'runNow', job: jobId, run: id });
    }
    const isStarting = (run: JobRun | undefined): boolean => run?.state === 'running' && run.dyno === null;
    await when(() => !isStarting(this.#find(jobId, id)), { withinMs: START_MS });
    const run = this.#find(jobId, id);
    if (run?.dyno == null) throw refusal(run?.reason ?? 'its dyno has not started yet');
    return run;
  }

  #find(job: JobId, id: string): JobRun | undefined {
    return this.runsOf(job).find((run) => run.id === id);
  }
}
