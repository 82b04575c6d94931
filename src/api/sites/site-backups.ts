import type { BackupUsage, UsageReport } from '../../data/backup-sites/usage-types.ts';
import { formatSize } from '../../lib/text/format-size.ts';

export type SiteUsage = {
  /** Includes `deleted_bytes`. */
  readonly used_bytes: number;
  /** What the site still keeps of deleted backups. */
  readonly deleted_bytes: number;
  readonly quota_bytes: number;
  /** Roughly what new backups can use, within both the quota and the disk. */
  readonly room_bytes: number;
};

/** `failure` says why the site cannot use its disk. */
export type SiteBackups = { readonly usage: SiteUsage | null; readonly failure: string | null };

export function siteBackups(report: UsageReport | null): SiteBackups | null {
  return report && { usage: report.usage && usageResource(report.usage), failure: report.fault };
}

export function usageResource({ usedBytes, deletedBytes, quotaBytes, roomBytes }: BackupUsage): SiteUsage {
  return {
    used_bytes: usedBytes,
    deleted_bytes: deletedBytes,
    quota_bytes: quotaBytes,
    room_bytes: roomBytes,
  };
}

export function usageText({ used_bytes, deleted_bytes, quota_bytes, room_bytes }: SiteUsage): string {
  const deleted = deleted_bytes < 1024 ** 2 ? '' : ` (${formatSize(deleted_bytes)} by deleted backups)`;
  return `${formatSize(used_bytes)} of ${formatSize(quota_bytes)} used${deleted}, room for about ${formatSize(room_bytes)}`;
}
