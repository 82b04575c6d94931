import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import { describeRun } from '../../../src/dynos/jobs/describe-run.ts';
import type {
  JobsEffect,
  JobsEvent,
  JobsMessage,
  JobsState,
  JobsWorld,
} from '../../../src/dynos/jobs/jobs-state.ts';
import type { JobRun } from '../../../src/dynos/jobs/run-types.ts';
import { stepJobs } from '../../../src/dynos/jobs/step-jobs.ts';
import { withoutPromises } from '../../../src/dynos/jobs/sync-jobs.ts';
import { JOB_TYPE, type Job } from '../../../src/ledger/jobs/job-types.ts';
import { askPeer, type AskingMesh } from '../../lib/peer-service/ask.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { jobsService } from './job-services.ts';
import type { JobStore } from './job-store.ts';

const SEND_MS = 5_000;
/** Messages beyond this are dropped while the disk hangs. The state machine repeats what matters. */
const WAITING_MAX = 1_000;

export type SchedulerParts = {
  readonly world: () => JobsWorld;
  readonly records: JobStore;
  readonly mesh: AskingMesh;
  readonly logs: Pick<Logs, 'append'>;
  readonly start: (job: Job, run: JobRun) => Promise<unknown>;
  readonly stop: (run: JobRun) => void;
  /** Called when a run may have changed. */
  readonly onChange: () => void;
  readonly tasks: Tasks;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** The shell around `stepJobs`. It persists before it performs any other effect. */
export class Scheduler {
  readonly #parts: SchedulerParts;
  #state: JobsState;
  readonly #waiting: Exclude<JobsEffect, { tag: 'persist' }>[] = [];
  #isDraining = false;
  #hasNews = false;
  #isStoring = true;
  /** Unsent messages by peer and subject. A later message replaces an earlier one, which bounds them. */
  readonly #outboxes = new Map<PeerId, Map<string, JobsMessage>>();

  constructor(parts: SchedulerParts, state: JobsState) {
    this.#parts = parts;
    this.#state = state;
  }

  get state(): JobsState {
    return this.#state;
  }

  dispatch(event: JobsEvent): void {
    const { world, records, tasks, onChange } = this.#parts;
    const { state, effects } = stepJobs(this.#state, event, world());
    this.#state = state;
    for (const effect of effects) {
      this.#hasNews = true;
      if (effect.tag === 'persist') records.change(effect.job, effect.changes);
      else if (effect.tag !== 'send' || this.#waiting.length < WAITING_MAX) this.#waiting.push(effect);
    }
    if (this.#hasNews && !this.#isDraining) tasks.run('jobs', () => this.#drain());
    if (event.tag === 'started' || effects.some(({ tag }) => tag === 'persist')) onChange();
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    try {
      while (this.#hasNews) {
        this.#hasNews = false;
        const effects = this.#waiting.splice(0);
        const isStored = await this.#flush();
        for (const effect of effects) this.#perform(effect, isStored);
      }
    } finally {
      this.#isDraining = false;
    }
  }

  async #flush(): Promise<boolean> {
    try {
      await this.#parts.records.flush();
      this.#isStoring = true;
    } catch (err) {
      if (this.#isStoring) this.#parts.log.warn({ err }, 'failed to store the state of jobs');
      this.#isStoring = false;
    }
    return this.#isStoring;
  }

  #perform(effect: Exclude<JobsEffect, { tag: 'persist' }>, isStored: boolean): void {
    const { logs, tasks, stop, closing, world } = this.#parts;
    if (closing.aborted) return;
    if (effect.tag === 'send')
      return this.#send(effect.to, isStored ? effect.message : withoutPromises(effect.message, world().jobs));
    const { tag, job, run } = effect;
    if (tag === 'log')
      logs.append({ app: job.app, source: 'heroku', process: JOB_TYPE, text: describeRun(job, run) });
    else if (tag === 'stop') stop(run);
    else tasks.run('start job', () => this.#start(job, run, isStored));
  }

  async #start(job: Job, run: JobRun, isStored: boolean): Promise<void> {
    try {
      if (!isStored) throw new PlatformError('disk_full', 'its host cannot write to its disk');
      await this.#parts.start(job, run);
    } catch (err) {
      this.#parts.log.warn({ app: job.app, job: job.id, err }, 'failed to start job');
      const why = err instanceof PlatformError ? err.message : "see the agent's log on its host";
      this.dispatch({ tag: 'ended', run: run.id, status: null, reason: `could not start: ${why}` });
    }
  }

  #send(to: PeerId, message: JobsMessage): void {
    const busy = this.#outboxes.get(to);
    const outbox = (busy ?? new Map<string, JobsMessage>()).set(
      message.t === 'record' ? message.job : '',
      message,
    );
    this.#outboxes.set(to, outbox);
    if (busy === undefined) this.#parts.tasks.run('send jobs', () => this.#empty(to, outbox));
  }

  async #empty(to: PeerId, outbox: Map<string, JobsMessage>): Promise<void> {
    const { mesh, closing, log } = this.#parts;
    try {
      for (const [subject, message] of outbox) {
        outbox.delete(subject);
        await askPeer(
          mesh,
          to,
          jobsService,
          { ...message, wall: Date.now() },
          { withinMs: SEND_MS, signal: closing },
        );
      }
    } catch (err) {
      log.debug({ peer: to, err }, 'failed to send the state of jobs');
    } finally {
      this.#outboxes.delete(to);
    }
  }
}
