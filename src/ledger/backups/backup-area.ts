import { anywhere, type Area, type ClusterFold } from '../area.ts';
import { backupBodies } from './backup-bodies.ts';
import { backupDuties } from './backup-duties.ts';
import type { BackupBody, BackupCommand } from './backup-types.ts';
import {
  scheduleBackup,
  recordAbsences,
  recordBackup,
  recordCheck,
  recordProof,
  forgetBackup,
  spareTargets,
} from './decide-backup.ts';
import { applyWithRetired } from './retired-schedules.ts';

const fold: ClusterFold<BackupBody> = (state, op, body) => ({
  backups: applyWithRetired(state.backups, op, body),
});

export const backupArea: Area<BackupBody, BackupCommand> = {
  bodies: backupBodies,
  folds: {
    'backup.schedule': fold,
    'backup.site-schedule': fold,
    'backup.run': fold,
    'backup.forget': fold,
    'backup.proof': fold,
    'backup.cluster-proof': fold,
    'backup.spare': fold,
    'backup.missing': fold,
    'restic.schedule': fold,
    'restic.run': fold,
    'restic.check': fold,
  },
  commands: {
    'backup.schedule': { home: anywhere, decide: scheduleBackup },
    'backup.run': { home: anywhere, decide: recordBackup },
    'backup.forget': { home: anywhere, decide: forgetBackup },
    'backup.proof': { home: anywhere, decide: recordProof },
    'backup.spare': { home: anywhere, decide: spareTargets },
    'backup.missing': { home: anywhere, decide: recordAbsences },
    'restic.check': { home: anywhere, decide: recordCheck },
  },
  duties: backupDuties,
};
