import { dequal } from 'dequal';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupSubject, BackupTarget } from '../../ledger/backups/backup-types.ts';
import { backupSubjectText, isSamePlace } from '../../ledger/backups/describe-backup.ts';
import { backupChoice } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import type { View } from '../../ledger/view.ts';
import { outsideModel } from './backup-targets.ts';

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
export function policyNotes(view: View, { subject, target, isEnded }: BackupSchedule): readonly string[] {
  const { hasBackups, usesOutside } = policyOf(view);
  if (!hasBackups || subject.type === 'cluster') return [];
  if (backupChoice(view, subject) === 'off')
    return [
      `The protection policy no longer backs up the ${backupSubjectText(view, subject)} to any target. To undo that, run \`kith protection:reset -a ${view.apps.get(subject.app)?.name}\``,
    ];
  if (isEnded || !usesOutside || target.type === 'peer' || outsideModel(view, []) === undefined) return [];
  return [
    "The protection policy may also send all other apps' data to this target, with this passphrase, starting in an hour. To prevent that, run `kith protection:set outside=off`",
  ];
}
