import type { View } from '../view.ts';
import type { BackupSchedule } from './backup-types.ts';

export const VERSIONS_HINT = 'Give the bucket a lifecycle rule that deletes old versions, unless it has one';

/** What the latest check of a schedule's repository found, or null. */
export function failedCheck({ backups }: View, { id, repository }: BackupSchedule): string | null {
  const check = backups.checks.get(id);
  return check !== undefined && check.repository === repository ? check.error : null;
}
