import { z } from 'zod';
import type { JobId } from '../../../src/ids.ts';
import { REASON_CHARS_MAX } from '../../../src/dynos/jobs/job-work.ts';
import type { JobRecord, JobsMessage } from '../../../src/dynos/jobs/jobs-state.ts';
import { RUN_STATES, type JobRun } from '../../../src/dynos/jobs/run-types.ts';
import { count, matching, peer, text, UUID } from '../../../src/ledger/body-fields.ts';
import { jobId } from '../../../src/ledger/jobs/job-bodies.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';

const time = count.max(Date.UTC(9_000, 0));

const runShape: z.ZodType<JobRun> = z.object({
  id: text(64),
  revision: count,
  state: z.enum(RUN_STATES),
  tick: time,
  lastTick: time,
  isManual: z.boolean(),
  peer: peer.nullable(),
  dyno: text(200).nullable(),
  startedAt: time.nullable(),
  endedAt: time.nullable(),
  status: z.int().nullable(),
  reason: text(REASON_CHARS_MAX).nullable(),
});

export const recordShape: z.ZodType<JobRecord> = z.object({
  ballot: z
    .object({ tick: time, round: count, votes: z.record(peer, peer), isClosed: z.boolean() })
    .nullable()
    .default(null),
  runs: z.array(runShape).max(500).default([]),
});

const head = { wall: time, wantsReply: z.boolean() };

/** Carries the scheduler's messages one way. An answer is a new message. */
export const jobsService: PeerService<JobsMessage> = {
  name: 'jobs',
  request: z.discriminatedUnion('t', [
    z.object({ ...head, t: z.literal('digests'), digests: z.record(jobId, text(64)) }),
    z.object({
      ...head,
      t: z.literal('record'),
      job: jobId,
      record: recordShape,
      reaches: z.array(peer),
    }),
  ]),
  reply: anyReply,
};

export const runJobService: PeerService<{ readonly job: JobId; readonly run: string }, JobRun> = {
  name: 'run-job',
  request: z.object({ job: jobId, run: matching<string>(UUID) }),
  reply: runShape,
};
