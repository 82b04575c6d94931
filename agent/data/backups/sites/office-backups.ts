import { createHmac } from 'node:crypto';
import {
  type BackupOrder,
  type BackupReport,
  OFFICE_BACKUP_PART,
} from '../../../../src/api/sites/office-backup.ts';
import { FAULT_LENGTH_MAX } from '../../../../src/api/sites/usage-part.ts';
import { remembered } from '../../../../src/lib/collections/remembered.ts';
import { BACKUP_SECRETS } from '../../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { SiteLinks } from '../../../../src/interfaces/site-links.ts';
import { backupRunsOf } from '../../../../src/ledger/backups/backup-duties.ts';
import { policyOf } from '../../../../src/ledger/protection/policy.ts';
import { mustFindLink } from '../../../../src/ledger/sites/links.ts';
import type { SiteId } from '../../../../src/ledger/sites/site-types.ts';
import { fallsShort, knownArchives } from '../../../../src/data/backup-sites/newest-backup.ts';
import {
  awaitsRestore,
  officeScheduleId,
  restoreOrdered,
} from '../../../../src/data/backup-sites/office-schedule.ts';

type Parts = { readonly localPeer: LocalPeer; readonly siteLinks: SiteLinks };
type Progress = { isLoading: boolean; failure: string | null };

/** What an agent's worker tells its reporter. A site that restores has only one host. */
export const progressOf = remembered((_links: SiteLinks): Progress => ({ isLoading: false, failure: null }));

/** Registers an office's order for backups, and a site's report on them. */
export function openOfficeBackups(parts: Parts): void {
  parts.siteLinks.orderWith(OFFICE_BACKUP_PART, ({ id }) => orderFor(parts, id));
  parts.siteLinks.reportWith(OFFICE_BACKUP_PART, ({ id }) => reportOn(parts, id));
}

function orderFor({ localPeer }: Parts, site: SiteId): BackupOrder | undefined {
  const { sites, cron, zone, keep } = policyOf(localPeer.view());
  if (sites === undefined) return undefined;
  const secret = localPeer.open('cluster', BACKUP_SECRETS.passphrase, sites.secret);
  const link = mustFindLink(localPeer.view(), site);
  const [restore, backupAt] = [restoreOrdered(link), link.replacement?.backupAt];
  return {
    isOn: sites.isOn,
    passphrase: createHmac('sha256', secret).update(site).digest('base64url'),
    cron: sites.cron ?? cron,
    zone,
    keep,
    budgetMiB: sites.budgetMiB,
    restore,
    ...(restore === 'must' && backupAt != null && { backupAt }),
  };
}

function reportOn({ localPeer, siteLinks }: Parts, site: SiteId): BackupReport | undefined {
  const [view, order] = [localPeer.view(), siteLinks.orderOf(site, OFFICE_BACKUP_PART)];
  // Before its first order, a box shows with this part that it could restore.
  if (order == null && mustFindLink(view, site).order !== null) return undefined;
  const runs = backupRunsOf(view, officeScheduleId(site));
  const shortfall = runs.find(({ at }) => at === order?.backupAt)?.error;
  const { isLoading, failure } = progressOf(siteLinks);
  return {
    // An old copy of a card must not make the office forget the newer backup.
    lastAt: fallsShort(knownArchives(view), order)
      ? null
      : (runs.find(({ error }) => error === null)?.at ?? null),
    isRestoring: isLoading || awaitsRestore(view, site, order),
    failure: (failure ?? runs[0]?.error ?? shortfall)?.slice(0, FAULT_LENGTH_MAX) ?? null,
  };
}
