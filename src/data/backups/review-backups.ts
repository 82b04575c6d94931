/* Kith creates and destroys review apps by itself, so the backups that it made of them unasked end with them. */
import type { App } from '../../ledger/apps/app-types.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import type { View } from '../../ledger/view.ts';
import { isMarkedExtra } from '../../lib/databases/servers.ts';
import { extraServers } from '../databases/redis/extra-servers.ts';

/** A run to delete, or null if only the schedule is left. */
export type Leftover = { readonly schedule: BackupSchedule; readonly run: BackupRun | null };

/** Whether a backup that is made now gets the mark `endsWithApp`. */
export function endsWithApp(view: View, { subject, isInherited }: BackupSchedule, isAsked: boolean): boolean {
  if (isAsked || isInherited !== true || subject.type === 'cluster') return false;
  const served = extraServers(view).find(({ app }) => app.id === subject.app);
  const app = view.apps.get(served?.addon.app ?? subject.app);
  // A user may have moved it to another stage, in order to keep it.
  return app !== undefined && wasForReview(app) && app.coupling?.stage === 'review';
}

/** What the policy has left of review apps that have ended, and of their Redis servers. */
export function leftovers(view: View): readonly Leftover[] {
  return [...view.backups.schedules.values()].flatMap((schedule): readonly Leftover[] => {
    const { id, subject, isInherited } = schedule;
    const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
    if (isInherited !== true || app?.hasEnded !== true) return [];
    if (!wasForReview(app) && !isMarkedExtra(app)) return [];
    const runs = backupRunsOf(view, id);
    if (runs.length === 0) return [{ schedule, run: null }];
    return runs.flatMap((run) => (run.endsWithApp === true || run.file === null ? { schedule, run } : []));
  });
}

function wasForReview({ setup }: App): boolean {
  return setup?.review != null;
}
