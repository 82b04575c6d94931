import { dequal } from 'dequal';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupSubject, BackupTarget } from '../../ledger/backups/backup-types.ts';
import { backupSubjectText, isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { backupChoice } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { View } from '../../ledger/view.ts';

/** The policy's schedule whose settings a user's new one takes over. A passphrase stays with its target. */
export function replacedSchedule(
  view: View,
  subject: BackupSubject,
  target: BackupTarget,
): BackupSchedule | undefined {
  if (subject.type === 'cluster') return undefined;
  const all = activeBackupSchedules(view).filter(
    (each) => each.isInherited === true && dequal(each.subject, subject),
  );
  return all.find((each) => isSamePlace(each.target, target)) ?? (all[0] && { ...all[0], passphrase: null });
}

/** What the policy does because a user has just set or ended this schedule. */
export function policyNotes(view: View, { subject }: BackupSchedule): readonly string[] {
  if (!policyOf(view).hasBackups || subject.type === 'cluster' || backupChoice(view, subject) !== 'off')
    return [];
  return [
    `The protection policy no longer backs up the ${backupSubjectText(view, subject)} to any target. To undo that, run \`kith protection:reset -a ${view.apps.get(subject.app)?.name}\``,
  ];
}
