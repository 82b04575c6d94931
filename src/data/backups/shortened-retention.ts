import { DAY_MS } from '../../durations.ts';
import { nextTick } from '../../dynos/schedule/schedule.ts';
import type { OpId } from '../../ids.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import type { View } from '../../ledger/view.ts';
import { listSome } from '../../lib/text/list-some.ts';
import { formatTime } from '../../lib/text/zoned-time.ts';
import { nextBackup } from './next-backup.ts';
import { expiredOfSchedule } from './retention.ts';

/** The least time that the owner has to undo a change that deletes backups. */
const UNDO_MS = 15 * 60_000;
const NAMED_MAX = 10;

export type Shortening = {
  /** Its next backup waits if that would leave no time to undo the change. */
  readonly schedule: BackupSchedule;
  /** As in `next backup deletes 2 backups: ID (TIME), …`. Null if the change deletes nothing sooner. */
  readonly deleted: string | null;
};

/** Compares a schedule with the one that it is about to replace. `now` is in wall ms. */
export function shortenedRetention(view: View, schedule: BackupSchedule, now: number): Shortening {
  const before = view.backups.schedules.get(schedule.id);
  const runs = backupRunsOf(view, schedule.id);
  const model = runs.find(({ file }) => file !== null);
  if (before === undefined || model === undefined) return { schedule, deleted: null };
  const expiredAfter = (rule: BackupSchedule, times: readonly number[]): readonly BackupRun[] => {
    const coming = times.map((at, index): BackupRun => {
      const serial = (runs[0]?.serial ?? 0) + index + 1;
      return { ...model, id: '' as OpId, serial, at, error: null, point: undefined };
    });
    const later = {
      ...view,
      backups: { ...view.backups, runs: [...coming.reverse(), ...view.backups.runs] },
    };
    return expiredOfSchedule(later, rule).filter((run) => run.file !== null && runs.includes(run));
  };
  // More frequent runs use up `keep` sooner, which shows only after several of them.
  const weekly = (rule: BackupSchedule): number => ticks(rule, now, Infinity, now + 7 * DAY_MS).length;
  const isSooner = before.cron !== schedule.cron && weekly(schedule) > weekly(before) + 1;
  const times = ticks(schedule, now, isSooner ? schedule.keep : 1, Infinity);
  const formerTimes = isSooner ? ticks(before, now, before.keep, times.at(-1) ?? now) : [];
  const anyway = new Set(expiredAfter(before, formerTimes.length > 0 ? formerTimes : times.slice(0, 1)));
  const expired = expiredAfter(schedule, times);
  if (expired.every((run) => anyway.has(run))) return { schedule, deleted: null };
  const names = expired.map((run) => `${shortBackupId(run)} (${formatTime(run.at, schedule.zone)})`);
  const firstAt = now + UNDO_MS;
  return {
    schedule: nextBackup(schedule, runs[0], firstAt) === 'wait' ? schedule : { ...schedule, firstAt },
    deleted: `next ${times.length === 1 ? 'backup deletes' : `${times.length} backups delete`} ${names.length === 1 ? '1 backup' : `${names.length} backups`}: ${listSome(names, NAMED_MAX)}`,
  };
}

function ticks(schedule: BackupSchedule, after: number, countMax: number, until: number): readonly number[] {
  const times: number[] = [];
  while (times.length < countMax) {
    const next = nextTick(schedule, times.at(-1) ?? after);
    if (next === null || next > until) break;
    times.push(next);
  }
  return times;
}
