import type { Job } from '../../ledger/jobs/job-types.ts';
import { BLANK_RUN } from './history.ts';
import { announce, isReporter, report, type JobWork } from './job-work.ts';
import type { JobsEvent } from './jobs-state.ts';
import type { JobRun } from './run-types.ts';

/** Long enough for an agent to restart, which its dynos survive. */
const LOST_AFTER_MS = 45_000;
/** Keeps a job that hangs from filling the cluster. */
const AT_ONCE_MAX = 10;

/** Why the earlier runs forbid another, or null. */
export function overlapOf(job: Job, runs: readonly JobRun[]): string | null {
  const running = runs.filter(({ state }) => state === 'running').length;
  if (job.overlap === 'forbid' && running > 0) return 'the previous run had not ended';
  return running >= AT_ONCE_MAX ? `${running} earlier runs had not ended` : null;
}

export function beginRun(work: JobWork, which: Pick<JobRun, 'id' | 'tick' | 'isManual'>): void {
  const { job, world, time } = work;
  const run: JobRun = {
    ...BLANK_RUN,
    ...which,
    state: 'running',
    lastTick: which.tick,
    peer: world.self,
    startedAt: time,
  };
  report(work, run);
  work.effects.push({ tag: 'start', job, run });
}

export function followDyno(work: JobWork, event: Extract<JobsEvent, { tag: 'started' | 'ended' }>): void {
  const run = work.memory.runs.find(({ id }) => id === event.run);
  if (run === undefined) return;
  if (event.tag === 'started') return announce(work, revised(run, { dyno: event.dyno }));
  const reason = (run.state === 'running' ? run.reason : null) ?? event.reason;
  const state = reason === null ? 'succeeded' : 'failed';
  report(work, revised(run, { state, status: event.status, reason, endedAt: work.time }));
}

/** Corrects entries that no longer match their dynos, and stops runs that a later one replaces. */
export function watchRuns(work: JobWork): void {
  const { state, world, memory, time } = work;
  for (const run of memory.runs) {
    if (state.own.has(run.id)) watchOwn(work, run);
    else if (run.state === 'running' && run.peer === world.self)
      report(work, revised(run, { state: 'lost', endedAt: time, reason: 'its host stopped during the run' }));
    else if (run.state === 'running' && isAway(work, run) && isReporter(work)) {
      const reason = 'its host became unreachable during the run';
      report(work, { ...run, revision: run.revision + 1, state: 'lost', endedAt: time, reason });
    }
  }
}

function watchOwn(work: JobWork, run: JobRun): void {
  const { job, memory, state, world, time } = work;
  // The run's end would go unreported, and a job that forbids overlaps would skip every tick.
  if (world.now.mono - (state.runtimeAwaySince ?? Infinity) > LOST_AFTER_MS) {
    const reason = "its host's runtime stopped responding during the run";
    if (run.state === 'running') report(work, revised(run, { state: 'lost', endedAt: time, reason }));
    return;
  }
  if (run.state === 'lost')
    return announce(work, revised(run, { state: 'running', endedAt: null, reason: null }));
  if (job.overlap !== 'replace' || run.dyno === null || run.reason !== null) return;
  if (!memory.runs.some(({ peer, tick }) => peer !== null && tick > run.tick && tick <= work.time)) return;
  announce(work, revised(run, { reason: 'the next run replaced it' }));
  work.effects.push({ tag: 'stop', job, run });
}

function isAway({ state, world }: JobWork, { peer }: JobRun): boolean {
  if (peer === null || !world.peers.some((member) => member.peer === peer)) return true;
  return world.now.mono - (state.awaySince.get(peer) ?? Infinity) > LOST_AFTER_MS;
}

/** The runner counts in twos and other peers in ones, so the runner wins if both revise the same entry. */
function revised(run: JobRun, changes: Partial<JobRun>): JobRun {
  return { ...run, ...changes, revision: run.revision + 2 };
}
