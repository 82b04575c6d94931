import { awaitsMigration } from '../settings/fold-settings.ts';
import type { View } from '../view.ts';
import { LOG_HOURS_MAX } from './retention-types.ts';

type Settings = Pick<View, 'unmigrated' | 'logHours'>;

/** How long hosts keep log lines. */
export function logRetentionHours({ logHours = LOG_HOURS_MAX }: Settings): number {
  return logHours;
}

/** Null until the migration, so that an upgrade that is refused deletes no lines. */
export function logRetentionMs(view: Settings): number | null {
  return awaitsMigration(view, 'week-of-logs') ? null : logRetentionHours(view) * 3_600_000;
}

/** The last lines of failures and runs may outlast the week, as those of a monthly job must. They obey a shorter time. */
export function lastLinesSince(view: Settings, now: number): number {
  const hours = logRetentionHours(view);
  return hours < LOG_HOURS_MAX ? now - hours * 3_600_000 : 0;
}
