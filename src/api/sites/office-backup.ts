/* The backups that a site for apps keeps at its office. `agent/data/backups/sites/keep-backed-up.ts` explains them. */
import { z } from 'zod';
import type { LinkPart, SiteLinks } from '../../interfaces/site-links.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { Link } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { nextTick } from '../../dynos/schedule/schedule.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { foreignText } from './base-part.ts';
import { FAULT_LENGTH_MAX } from './usage-part.ts';

const GRACE_MS = 2 * 3_600_000;
const TIME_MAX = Date.UTC(3000, 0);

export type BackupOrder = {
  readonly isOn: boolean;
  readonly passphrase: string;
  readonly cron: string;
  readonly zone: string;
  readonly keep: number;
  readonly budgetMiB: number | null;
  /** For a replacement. With `may`, it opens empty if the office has no backup. */
  readonly restore: 'must' | 'may' | 'no';
  /** With `must`: when the former box began its last backup. */
  readonly backupAt?: number;
};

export type BackupReport = {
  readonly lastAt: number | null;
  readonly isRestoring: boolean;
  readonly failure: string | null;
};

/** Both are absent unless the office has used the setting. */
export const OFFICE_BACKUP_PART: LinkPart<BackupOrder | undefined, BackupReport | undefined> = {
  name: 'office-backup',
  purposes: ['apps'],
  order: z
    .object({
      isOn: z.boolean(),
      passphrase: z.string(),
      cron: z.string(),
      zone: z.string(),
      keep: z.int().min(1),
      budgetMiB: z.int().nullable(),
      restore: z.enum(['must', 'may', 'no']),
      backupAt: z.int().min(0).max(TIME_MAX).exactOptional(),
    })
    .optional(),
  report: z
    .object({
      lastAt: z.int().min(0).max(TIME_MAX).nullable(),
      isRestoring: z.boolean(),
      failure: foreignText(FAULT_LENGTH_MAX).nullable(),
    })
    .optional(),
};

export type OfficeBackup = {
  /** When the newest complete backup began. */
  readonly last_at: string | null;
  readonly overdue: boolean;
  /** A replacement does not have the site's data yet. */
  readonly restoring: boolean;
  /** Why the last backup or restore failed. */
  readonly failure: string | null;
};

type Reports = Pick<SiteLinks, 'reportOf'>;

/** A replacement's report takes the place of the one that named the backup. */
export function lastBackupAt({ id, replacement }: Link, links: Reports): number | null {
  return links.reportOf(id, OFFICE_BACKUP_PART)?.lastAt ?? replacement?.backupAt ?? null;
}

/** Null if the office has no backup of this site, and wants none. */
export function officeBackup(view: View, link: Link, links: Reports, now: number): OfficeBackup | null {
  const { sites, cron, zone } = policyOf(view);
  if (sites === undefined || link.side !== 'office' || link.purpose !== 'apps') return null;
  const { isRestoring = false, failure = null } = links.reportOf(link.id, OFFICE_BACKUP_PART) ?? {};
  const at = lastBackupAt(link, links);
  if (!sites.isOn && !isRestoring && at === null) return null;
  const dueAt = at === null ? null : nextTick({ cron: sites.cron ?? cron, zone }, at);
  return {
    last_at: at === null ? null : isoTime(at),
    overdue: sites.isOn && dueAt !== null && dueAt + GRACE_MS < now,
    restoring: isRestoring,
    failure: sites.isOn || isRestoring ? failure : null,
  };
}
