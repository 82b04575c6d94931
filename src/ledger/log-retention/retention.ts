import { LOG_HOURS_MAX } from './retention-types.ts';
import type { View } from '../view.ts';

type Settings = Pick<View, 'safeguards' | 'logHours'>;

/** How long hosts keep log lines. Null if they keep only each app's latest lines, of any age. */
export function logRetentionHours({ safeguards, logHours = LOG_HOURS_MAX }: Settings): number | null {
  return safeguards.has('week-of-logs') ? logHours : null;
}

export function logRetentionMs(view: Settings): number | null {
  const hours = logRetentionHours(view);
  return hours === null ? null : hours * 3_600_000;
}

/** The last lines of failures and runs may outlast the week, as those of a monthly job must. They obey a shorter time. */
export function lastLinesSince(view: Settings, now: number): number {
  const hours = logRetentionHours(view) ?? LOG_HOURS_MAX;
  return hours < LOG_HOURS_MAX ? now - hours * 3_600_000 : 0;
}
