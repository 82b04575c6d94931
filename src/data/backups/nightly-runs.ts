import { DAY_MS } from '../../durations.ts';
import { lastTick } from '../../dynos/schedule/schedule.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';

const WEEK_DAYS = 7;

type Rule = Pick<BackupSchedule, 'cron' | 'zone' | 'keep' | 'target'>;

/**
 * How many days keep a backup, however many runs follow. An owner who asks for fewer backups than a week has gets
 * exactly those. A site also backs up after changes, so its `keep` counts days.
 */
export function daysKept({ keep, target }: Pick<Rule, 'keep' | 'target'>): number {
  if (isOfficeTarget(target)) return keep;
  return keep < WEEK_DAYS ? 0 : WEEK_DAYS;
}

/**
 * The first good backup of each of the latest days that have one, and the first partial one of a day between that has
 * none. Serials order the days, and the present time plays no part. So neither a pause nor a wrong clock expires a week.
 * @param runs newest first
 */
export function nightlyRuns<Run extends Pick<BackupRun, 'at' | 'error' | 'file'>>(
  runs: readonly Run[],
  rule: Rule,
): readonly Run[] {
  const [good, any] = [new Map<string, Run>(), new Map<string, Run>()];
  const [dayOf, daysMax] = [dayNamer(rule), daysKept(rule)];
  for (const run of runs.filter(({ file }) => file !== null)) {
    const day = dayOf(run.at);
    if (good.size === daysMax && !good.has(day)) break;
    if (any.size < daysMax || any.has(day)) any.set(day, run);
    if (run.error === null) good.set(day, run);
  }
  return [...new Map([...any, ...good]).values()];
}

/** A day begins at its first scheduled time, so a backup by hand never takes the place of that night's. */
function dayNamer(rule: Rule): (at: number) => string {
  let dates: Intl.DateTimeFormat | undefined;
  return (at) => {
    const tick = lastTick(rule, at);
    if (tick === null) return String(Math.floor(at / DAY_MS));
    dates ??= new Intl.DateTimeFormat('en', { timeZone: rule.zone });
    return `${dates.format(tick)} + ${Math.floor((at - tick) / DAY_MS)}`;
  };
}
