/** The space of one office at a backup site. */
export type BackupUsage = {
  /** Includes `deletedBytes` and unfinished uploads. */
  readonly usedBytes: number;
  /** What the site still keeps of deleted files. */
  readonly deletedBytes: number;
  readonly quotaBytes: number;
  /** What new backups can use, within both the quota and the disk. */
  readonly roomBytes: number;
};

/** Both are null until the site has measured its folder. */
export type UsageReport = { readonly usage: BackupUsage | null; readonly fault: string | null };
