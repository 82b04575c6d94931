import { activeBackupSchedules } from '../../../ledger/backups/backup-duties.ts';
import { backupSubjectText, backupTargetText } from '../../../ledger/backups/describe-backup.ts';
import { proofKey } from '../../../ledger/backups/fold-proofs.ts';
import { standingsOf } from '../../../ledger/backups/proofs.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** One miss may be a host that was restarting. */
const LASTING_MISSES = 3;

export function* proofProblems(view: View): Generator<Problem> {
  for (const schedule of activeBackupSchedules(view)) {
    for (const { latest, failed } of standingsOf(view, schedule)) {
      const { id, target } = schedule;
      const backup = `The backup of ${backupSubjectText(view, latest.subject)} to ${backupTargetText(view, target)}`;
      if (failed !== null)
        yield problem('backup_proof_failed', { id, key: proofKey(failed), backup, why: failed.error ?? '' });
      else if (latest.outcome === 'untried')
        yield problem('backup_unproven', {
          id,
          backup,
          why: latest.error ?? '',
          isLasting: latest.misses >= LASTING_MISSES,
        });
    }
  }
}
