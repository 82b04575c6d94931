import type { Duty } from '../duty.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../format.ts';
import { isRehearsal } from '../settings/standing.ts';
import type { View } from '../view.ts';
import type { BackupRun, BackupSchedule, BackupSubject } from './backup-types.ts';
import { policyOf } from '../protection/policy.ts';
import { isSpared } from './spared-targets.ts';

const PREFIX = 'backup/';

export function backupDuties(view: View): readonly Duty[] {
  const duties: readonly Duty[] = activeBackupSchedules(view)
    .filter(({ target }) => target.type === 'peer' || !isRehearsal(view))
    .map((schedule) => ({
      kind: 'backup',
      key: PREFIX + schedule.id,
      ...(isSpared(view, schedule.target) && { format: FORMAT_WITH_SAFE_DEFAULTS }),
    }));
  if (duties.length === 0 || policyOf(view).proofDays === 0) return duties;
  return [...duties, { kind: 'proof', key: 'proof', needsDisk: true }];
}

export function backupScheduleOf(view: View, { key }: Duty): BackupSchedule | undefined {
  return view.backups.schedules.get(key.slice(PREFIX.length));
}

/** Schedules that have not ended, and whose subject still exists. */
export function activeBackupSchedules(view: View): readonly BackupSchedule[] {
  return [...view.backups.schedules.values()].filter(
    ({ isEnded, subject }) => !isEnded && exists(view, subject),
  );
}

/** A schedule's runs, newest first. */
export function backupRunsOf(view: View, schedule: string): readonly BackupRun[] {
  return view.backups.runs.filter((run) => run.schedule === schedule);
}

function exists(view: View, subject: BackupSubject): boolean {
  if (subject.type === 'cluster') return true;
  const app = view.apps.get(subject.app);
  if (app === undefined || app.destroyed) return false;
  if (subject.type === 'database') return app.addons.get(subject.addon)?.state === 'provisioned';
  return [...app.volumes.values()].some(({ name }) => name === subject.name);
}
