import type { PeerId } from '../../ids.ts';
import type { LogFilter, LogLine } from './line.ts';

/** The one query behind `kith logs` and the dashboard. Times are wall µs, and both ends count. */
export type LogQuery = LogFilter & {
  readonly sinceUs?: number | undefined;
  readonly untilUs?: number | undefined;
  /** Plain text, in upper or lower case. */
  readonly grep?: string | undefined;
  /** How many lines of the same process to add before and after each hit. */
  readonly context?: number | undefined;
  /** The most hits to return. */
  readonly limit: number;
  /** Which hits to return if there are more. */
  readonly from: 'oldest' | 'newest';
  /** The `next` of the previous page. */
  readonly cursor?: string | undefined;
};

export type FoundLine = Omit<LogLine, 'seq'> & { readonly isContext?: true };

export type LogFindings = {
  /** Oldest first. */
  readonly lines: readonly FoundLine[];
  /** Continues a search that has reached its limit of hits, bytes or time. Null at the end. */
  readonly next: string | null;
  /** The hosts that answered. Each has the lines from `sinceUs` on, and null means that it has none. */
  readonly seen: readonly {
    readonly peer: PeerId;
    readonly sinceUs: number | null;
    /** Why it has no earlier lines. Absent if none were dropped. */
    readonly cutBy?: 'age' | 'space';
    /** With `space`: only these process types were cut, and the others reach further back. */
    readonly cutTypes?: readonly string[];
    /** About how many lines of the searched time it lacks, because of a flood, a full disk or a damaged file. */
    readonly leftOut?: number;
  }[];
  /** The live hosts that did not answer. */
  readonly missing: readonly PeerId[];
};
