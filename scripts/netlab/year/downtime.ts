import type { Ack } from '../databases/verdict.ts';
import { findOutages } from '../mixed/checker.ts';

/** Between the writes of one writer. Each app has two writers. */
export const PAUSE_MS = 2_000;
/** A shorter wait is only a slow answer. */
const OUTAGE_MS_MIN = 2_000;

/** How long one writer waited in vain between two times. */
export function downtimeMs(acks: readonly Ack[], since: number, now: number): number {
  return findOutages(acks, since, now)
    .map(({ from, to }) => to - from - PAUSE_MS)
    .reduce((sum, ms) => (ms < OUTAGE_MS_MIN ? sum : sum + ms), 0);
}
