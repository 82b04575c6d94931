import { preciseDuration } from '../../lib/text/duration.ts';
import type { Timeline } from './event-types.ts';

/** A copy from before a takeover. Its successor has the writes until `asOf`, and took over `at`, both in wall ms. */
type LeftCopy = {
  readonly copy?: string;
  readonly asOf: number;
  readonly at: number;
  readonly isForced?: boolean;
};

/** For how long a copy was written to after its successor's last update. Null until its host has returned and told. */
export function lostMsOf({ failover }: Timeline, copy: string | undefined): number | null {
  return failover.find(({ lost }) => lost !== undefined && lost.copy === copy)?.lost?.ms ?? null;
}

/** Until it is measured, the span reaches to the takeover, because a host that is only cut off goes on writing. */
export function lostSpanText(timeline: Timeline, { copy, asOf, at, isForced }: LeftCopy): string {
  const ms = lostMsOf(timeline, copy);
  if (ms !== null) return measuredSpanText(ms);
  return `up to ${preciseDuration(at - asOf)} of writes${isForced === true ? ', or more if that host kept running' : ''}`;
}

/** Zero proves nothing: a program can backdate a file, and clocks differ. */
export function measuredSpanText(ms: number): string {
  return ms === 0
    ? 'no writes, judging by the times of the files, which can miss a change'
    : `${preciseDuration(ms)} of writes`;
}
