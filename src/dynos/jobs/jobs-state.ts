import type { JobId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Job } from '../../ledger/jobs/job-types.ts';
import type { Now } from '../../step.ts';
import type { Ballot } from './ballot.ts';
import type { JobRun } from './run-types.ts';

/** What peers store and exchange about one job. Its size is bounded. */
export type JobRecord = { readonly ballot: Ballot | null; readonly runs: readonly JobRun[] };

export type JobsMessage = {
  /** The sender's clock. */
  readonly wall: number;
  readonly wantsReply: boolean;
} & (
  | { readonly t: 'digests'; readonly digests: Readonly<Record<JobId, string>> }
  | {
      readonly t: 'record';
      readonly job: JobId;
      readonly record: JobRecord;
      /** The ballot's candidates that the sender can reach. */
      readonly reaches: readonly PeerId[];
    }
);

/** A peer's memory of one job. Only the record survives a restart. */
export type JobMemory = JobRecord & {
  /** The tick that follows `after`. Saves calendar arithmetic while nothing is due. */
  readonly next: { readonly after: number; readonly tick: number } | null;
  /** When this agent first saw the job, if the job claims to be from the future. */
  readonly seenAt: number;
  /** Counts the wakes since a tick became due. Unlike elapsed time, a count does not run out during a stall. */
  readonly waited: number;
  /** Counts the wakes at which this peer asked for votes, since it last stood for a new tick. */
  readonly asked: number;
  /** How many requests each peer has had since its last vote. */
  readonly ignored: ReadonlyMap<PeerId, number>;
  /** The value of `waited` when another peer last said that it reaches a candidate. */
  readonly vouched: ReadonlyMap<PeerId, number>;
  /** Why the due tick has not run. */
  readonly problem: string | null;
};

export type JobsState = {
  readonly jobs: ReadonlyMap<JobId, JobMemory>;
  /** Each reachable peer's wall time minus our monotonic time. Includes this peer. */
  readonly clocks: ReadonlyMap<PeerId, number>;
  /** This and the following times are monotonic. */
  readonly awaySince: ReadonlyMap<PeerId, number>;
  /** Since when this peer's runtime has not responded; null while it does. */
  readonly runtimeAwaySince: number | null;
  readonly wokeAt: number;
  readonly syncAt: number;
  /** After a start or a stall, absent peers get until then to reconnect. */
  readonly patientUntil: number;
  /** The runs whose dynos this agent is starting or supervising. */
  readonly own: ReadonlySet<string>;
};

/** The rest of the peer, as the scheduler sees it. */
export type JobsWorld = {
  readonly self: PeerId;
  readonly now: Now;
  readonly jobs: readonly Job[];
  /** All members. */
  readonly peers: readonly PeerStatus[];
  /** False while the agent starts or stops. */
  readonly isReady: boolean;
  /** Those of `among` that could start the job's dyno, or the reason why none can. */
  readonly runners: (job: Job, among: readonly PeerStatus[]) => readonly PeerId[] | string;
};

export type JobsEvent =
  /** Sent every `WAKE_MS` while there are jobs. */
  | { readonly tag: 'wake' }
  | { readonly tag: 'message'; readonly from: PeerId; readonly message: JobsMessage }
  | { readonly tag: 'runNow'; readonly job: JobId; readonly run: string }
  /** The dyno has started, or was adopted from the last agent. */
  | { readonly tag: 'started'; readonly run: string; readonly dyno: string }
  /** A null reason means success. */
  | {
      readonly tag: 'ended';
      readonly run: string;
      readonly status: number | null;
      readonly reason: string | null;
    };

/** Effects wait until all earlier `persist` effects are durable. If that fails, see `withoutPromises`. */
export type JobsEffect =
  | { readonly tag: 'persist'; readonly job: JobId; readonly changes: Partial<JobRecord> }
  | { readonly tag: 'send'; readonly to: PeerId; readonly message: JobsMessage }
  | { readonly tag: 'start' | 'stop' | 'log'; readonly job: Job; readonly run: JobRun };

export const WAKE_MS = 1_000;
export const NEW_MEMORY: JobMemory = {
  ballot: null,
  runs: [],
  next: null,
  seenAt: Infinity,
  waited: 0,
  asked: 0,
  ignored: new Map(),
  vouched: new Map(),
  problem: null,
};

export function restoreJobs(records: ReadonlyMap<JobId, Partial<JobRecord>>): JobsState {
  return {
    jobs: new Map([...records].map(([id, record]) => [id, { ...NEW_MEMORY, ...record }])),
    clocks: new Map(),
    awaySince: new Map(),
    runtimeAwaySince: null,
    wokeAt: -Infinity,
    syncAt: 0,
    patientUntil: 0,
    own: new Set(),
  };
}
