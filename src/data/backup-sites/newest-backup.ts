/* A box's clock may be wrong, and its card may be an old copy. Neither may make older data count as a site's newest. */
import type { BackupOrder } from '../../api/sites/office-backup.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { newestOfEachCluster, parseArchiveName } from '../backups/backup-names.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import { storedBackups } from '../../ledger/backups/stored-backups.ts';
import type { View } from '../../ledger/view.ts';

type Order = Pick<BackupOrder, 'backupAt'> | null | undefined;

/** The earliest time whose name sorts after all of these. Names omit the milliseconds. */
export function timeAfter(names: Iterable<string>): number {
  return (parseArchiveName(newestOfEachCluster([...names])[0] ?? '')?.at ?? 0) + 1_000;
}

/** Whether all of these archives are older than the last one that the former box reported. */
export function fallsShort(names: Iterable<string>, order: Order): boolean {
  return order?.backupAt !== undefined && timeAfter(names) <= order.backupAt;
}

/** The archives at the office that this ledger has made or restored. */
export function knownArchives(view: View): readonly string[] {
  return storedBackups(view).flatMap(({ schedule, file }) =>
    isOfficeTarget(schedule.target) ? (file.name ?? []) : [],
  );
}

export function shortfallOf(restored: string, order: Order): string | null {
  const at = parseArchiveName(restored)?.at;
  if (at === undefined || order?.backupAt === undefined || !fallsShort([restored], order)) return null;
  return `The backup of ${isoTime(order.backupAt)} was missing, so the box restored that of ${isoTime(at)}`;
}
