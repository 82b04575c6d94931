import { backupLinks } from '../../../ledger/backups/backup-sites.ts';
import { USAGE_PART } from '../../../api/sites/usage-part.ts';
import { usageResource, usageText } from '../../../api/sites/site-backups.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { OwnSight } from '../sight.ts';
import { officeBackup } from '../../../api/sites/office-backup.ts';
import { linksOf } from '../../../ledger/sites/links.ts';
import { siteReleases } from '../../../api/sites/rollout.ts';
import { isRehearsal } from '../../../ledger/settings/standing.ts';

/** Of all that a site can hold, which its disk may limit before its quota does. */
const ROOM_SHARE_MIN = 0.1;

/** Judges each backup site by its latest report. */
export function* backupSiteProblems({
  view,
  siteLinks,
}: Pick<OwnSight, 'view' | 'siteLinks'>): Generator<Problem> {
  for (const { id, name: site } of backupLinks(view, 'office')) {
    const { usage = null, fault = null } = siteLinks?.reportOf(id, USAGE_PART) ?? {};
    if (fault !== null) yield problem('backup_site_failing', { site, why: fault });
    if (usage !== null && usage.roomBytes <= (usage.usedBytes + usage.roomBytes) * ROOM_SHARE_MIN)
      yield problem('backup_site_full', { site, usage: usageText(usageResource(usage)) });
  }
}

/** Judges the backups that sites for apps keep here. */
export function* officeBackupProblems({
  view,
  siteLinks,
  now,
}: Pick<OwnSight, 'view' | 'siteLinks' | 'now'>): Generator<Problem> {
  if (siteLinks === undefined || isRehearsal(view)) return;
  const late: string[] = [];
  for (const link of linksOf(view)) {
    const backup = link.pin === null ? null : officeBackup(view, link, siteLinks, now);
    if (backup === null) continue;
    if (backup.restoring) {
      if (backup.failure !== null)
        yield problem('site_not_restored', { site: link.name, why: backup.failure });
    } else if (backup.overdue || (backup.last_at === null && siteReleases(view, siteLinks, link).length > 0))
      late.push(link.name);
  }
  if (late.length > 0)
    yield problem('site_backup_overdue', { sites: late.map((name) => `"${name}"`).join(', ') });
}
