import { liveApps } from '../../api/app.ts';
import type { BackupOrder } from '../../api/sites/office-backup.ts';
import { officeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { scheduleId } from '../../ledger/backups/schedule-names.ts';
import type { Link, SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';

export function officeScheduleId(site: SiteId): string {
  return scheduleId({ type: 'cluster' }, officeTarget(site));
}

export function officeSchedule(view: View, site: SiteId): BackupSchedule | undefined {
  return view.backups.schedules.get(officeScheduleId(site));
}

export function restoreOrdered({ replacement }: Link): BackupOrder['restore'] {
  if (replacement === undefined || replacement.isEmpty) return 'no';
  return replacement.backupAt === null ? 'may' : 'must';
}

/** Every backup holds its own schedule, so a cluster that has it is either the original or restored. */
export function awaitsRestore(view: View, site: SiteId, order: BackupOrder | null | undefined): boolean {
  return order != null && order.restore !== 'no' && officeSchedule(view, site) === undefined;
}

/** Changes when the site gains or loses something that no order would bring back. */
export function outlineOf(view: View): string {
  const apps = liveApps(view).map(({ id, current, volumes, addons, domains }) => [
    id,
    current === null,
    [...volumes.keys(), ...domains.keys()],
    [...addons.values()].map(({ state }) => state),
  ]);
  return JSON.stringify([apps, [...view.addresses.keys()]]);
}
