import { PlatformError } from '../../errors.ts';
import type { VolumeRecovery } from '../../interfaces/backups.ts';
import { shortBackupId } from '../../ledger/backups/describe-backup.ts';
import type { View } from '../../ledger/view.ts';
import { recoverCommand, type Recovering } from '../../ledger/volumes/recovery.ts';
import type { DatabaseRecovery } from '../../ledger/volumes/recovery-types.ts';
import { storedBackups } from '../../ledger/backups/stored-backups.ts';

/** The databases that a repeated recovery handles. Only the user can replace or drop a planned dump. */
export function remainingWork(
  view: View,
  { app, volume, recovery: { files, databases } }: Recovering,
  { backup, into }: Pick<VolumeRecovery, 'backup' | 'into'>,
): readonly DatabaseRecovery[] {
  if (backup === null) return databases;
  if (backup === 'none' || backup === files?.id)
    return databases.map((each) => (each.stage === 'waiting' ? { ...each, dump: null } : each));
  const chosen = storedBackups(view).find(({ run }) => shortBackupId(run) === backup);
  if (into !== undefined && chosen !== undefined)
    return [{ addon: into, dump: { id: backup, at: chosen.run.at }, stage: 'waiting' }];
  throw new PlatformError(
    'conflict',
    `Cannot use backup "${backup}": a recovery of volume "${volume.name}" has already begun`,
    {
      hint: `Finish it with \`${recoverCommand(app, volume)}\`, or return to that backup with \`kith backups:restore BACKUP\``,
    },
  );
}
