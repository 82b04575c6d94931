import type { PeerId } from './ids.ts';
import type { Remedy } from './reports/remedy.ts';

/** A detected problem and how to fix it. */
export type Problem = {
  readonly id: string;
  readonly severity: 'error' | 'warning' | 'info';
  readonly message: string;
  readonly hint: string;
  /** The hint's step as data, if the API can take it. */
  readonly remedy?: Remedy | undefined;
  /** Identifies the subject for notifications. By default, the quoted names before the message's first colon do. */
  readonly about?: string | undefined;
  /** The host without which nobody can tell whether the problem lasts. */
  readonly host?: PeerId;
};

/** The result of a host's self-check, and how far its clock is ahead of the requesting peer's. */
export type Examination = {
  readonly peer: PeerId;
  readonly aheadMs: number;
  readonly problems: readonly Problem[];
};

export type Focus = {
  /** Limits an examination to one published range, by its `rangeKey`. Each host first waits for its router to try it. */
  readonly published?: string | undefined;
  /** Leaves out the checks that write to the disk or start a program. */
  readonly isRoutine?: boolean | undefined;
};
