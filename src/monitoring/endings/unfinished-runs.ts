import type { RunsOf } from '../../dynos/jobs/run-types.ts';
import type { PeerId } from '../../ids.ts';
import type { Failure } from '../../interfaces/endings.ts';
import { JOB_TYPE, type Job } from '../../ledger/jobs/job-types.ts';
import type { Ending } from './ending.ts';
import { foldFailures } from './fold-endings.ts';

/**
 * The runs that were missed, were lost or could not start. They come from the jobs' histories, and are not stored as
 * endings, because a host that returns may report that the run took place after all.
 */
export function unfinishedRuns(
  jobs: readonly Pick<Job, 'id' | 'app'>[],
  runsOf: RunsOf,
  self: PeerId,
): readonly Failure[] {
  const endings = jobs.flatMap(({ id: job, app }) =>
    runsOf(job)
      .filter(
        ({ state, status }) =>
          state === 'missed' || state === 'lost' || (state === 'failed' && status === null),
      )
      .map(({ id, state, reason, dyno, peer, tick, endedAt }): Ending => ({
        id: `${job}-${id}`,
        app,
        job,
        kind: 'job',
        process: dyno ?? JOB_TYPE,
        text: state === 'failed' ? (reason ?? state) : `was ${state}: ${reason}`,
        lines: [],
        host: peer ?? self,
        firstAt: tick,
        lastAt: Math.max(tick, endedAt ?? tick),
        count: 1,
        dynos: [],
      })),
  );
  return foldFailures(endings);
}
