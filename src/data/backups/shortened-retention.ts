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

/** How the coming backups end. Without `hasFolders`, they lack the same files as the last one. */
type Outcome = { readonly error: string | null; readonly hasFolders: boolean };

/**
 * Compares a schedule with the one that it is about to replace. It names all backups that can go, whether the coming
 * ones are whole or partial. `now` is in wall ms.
 */
export function shortenedRetention(view: View, schedule: BackupSchedule, now: number): Shortening {
  const before = view.backups.schedules.get(schedule.id);
  const runs = backupRunsOf(view, schedule.id);
  const model = runs.find(({ file }) => file !== null);
  if (before === undefined || model?.file == null) return { schedule, deleted: null };
  const file = { ...model.file, gaps: 0 };
  const expiredAfter = (
    rule: BackupSchedule,
    times: readonly number[],
    outcome: Outcome,
  ): readonly BackupRun[] => {
    const coming = times.map((at, index): BackupRun => {
      const serial = (runs[0]?.serial ?? 0) + index + 1;
      return { ...model, id: '' as OpId, serial, at, file, error: outcome.error, point: undefined };
    });
    const later: View = {
      ...view,
      // No older backup stays for a folder or a mount that the coming ones have.
      ...(outcome.hasFolders && { backedUpFolders: new Map() }),
      backups: { ...view.backups, runs: [...coming.reverse(), ...view.backups.runs] },
    };
    return expiredOfSchedule(later, rule).filter((run) => run.file !== null && runs.includes(run));
  };
  // More frequent runs use up `keep` sooner, which shows only after several of them.
  const weekly = (rule: BackupSchedule): number => ticks(rule, now, Infinity, now + 7 * DAY_MS).length;
  const isSooner = before.cron !== schedule.cron && weekly(schedule) > weekly(before) + 1;
  const times = ticks(schedule, now, isSooner ? schedule.keep : 1, Infinity);
  const formerTimes = isSooner ? ticks(before, now, before.keep, times.at(-1) ?? now) : [];
  const cases = [null, 'partial'].map((error) => {
    const outcome = { error, hasFolders: true };
    const anyway = expiredAfter(before, formerTimes.length > 0 ? formerTimes : times.slice(0, 1), outcome);
    return { anyway: new Set(anyway), lost: new Set(expiredAfter(schedule, times, outcome)) };
  });
  if (cases.every(({ anyway, lost }) => lost.isSubsetOf(anyway))) return { schedule, deleted: null };
  const expired = runs.filter((run) => cases.some(({ lost }) => lost.has(run)));
  const likely = expiredAfter(schedule, times, { error: model.error, hasFolders: false });
  const count = `${likely.length < expired.length ? 'up to ' : ''}${expired.length} ${expired.length === 1 ? 'backup' : 'backups'}`;
  const names = expired.map((run) => `${shortBackupId(run)} (${formatTime(run.at, schedule.zone)})`);
  const firstAt = now + UNDO_MS;
  return {
    schedule: nextBackup(schedule, runs[0], firstAt) === 'wait' ? schedule : { ...schedule, firstAt },
    deleted: `next ${times.length === 1 ? 'backup deletes' : `${times.length} backups delete`} ${count}: ${listSome(names, NAMED_MAX)}`,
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
