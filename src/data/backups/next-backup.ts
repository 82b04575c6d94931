import { PlatformError } from '../../errors.ts';
import type { Schedule } from '../../dynos/schedule/schedule-types.ts';
import { parseSchedule, nextTick, isClockSet } from '../../dynos/schedule/schedule.ts';
import type { BackupRun } from '../../ledger/backups/backup-types.ts';

/** The wait after each failed attempt. There are few, because an attempt may pause dynos. */
const RETRY_MS = [0, 5 * 60_000, 30 * 60_000, 3 * 3_600_000];
/** After this many, the next backup waits for its scheduled time. */
export const ATTEMPTS_MAX = RETRY_MS.length;
/** A run dated further ahead than this came from a wrong clock, and must not postpone backups. */
const AHEAD_MS_MAX = 3_600_000;
export const FIRST_WAIT_MS_MAX = 24 * 3_600_000;

/** Decides from a schedule's latest run whether to back up now. One backup makes up for all missed times. */
export function nextBackup(
  times: Schedule & { readonly firstAt?: number },
  last: BackupRun | undefined,
  now: number,
): 'due' | 'retry' | 'wait' {
  if (!isClockSet(now)) return 'wait';
  // A schedule that the policy resumes starts like a new one.
  const { firstAt = -Infinity } = times;
  if ((last?.at ?? 0) < firstAt && firstAt - now <= FIRST_WAIT_MS_MAX + AHEAD_MS_MAX)
    return now < firstAt ? 'wait' : 'due';
  if (last === undefined || last.at > now + AHEAD_MS_MAX) return 'due';
  if ((nextTick(times, last.at) ?? Infinity) <= now) return 'due';
  const retryAt = last.at + (RETRY_MS[last.attempts] ?? Infinity);
  // A disk that is away returns with its backups, so only a deleted one needs a replacement.
  const isDeleted = last.missing !== undefined && last.missing !== 'away';
  return (last.error !== null || isDeleted) && retryAt <= now ? 'retry' : 'wait';
}

/** Limits the frequency, because each backup adds to the ledger for ever. */
export function parseBackupTimes(cron: string, zone: string): Schedule {
  const times = parseSchedule(cron, zone);
  if (/^(@\w+|\d+( \S+){4})$/.test(times.cron)) return times;
  throw new PlatformError(
    'invalid_params',
    `Invalid schedule "${times.cron}": backups can run at most once an hour`,
    {
      hint: 'Use five fields with a single minute, such as "0 * * * *"',
    },
  );
}
