import { hash } from 'node:crypto';
import { dequal } from 'dequal';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { coveringSchedules } from '../../ledger/backups/cluster-cover.ts';
import { hostOfTarget } from '../../ledger/backups/describe-backup.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

/**
 * The schedules that can take a snapshot of the volume: its own, and then those for the cluster's repositories. Those in
 * the house come first, because they restore faster.
 */
export function snapshotSchedules(view: View, owned: OwnedVolume): readonly BackupSchedule[] {
  const own = activeBackupSchedules(view).filter(
    ({ subject, repository }) => repository !== undefined && dequal(subject, subjectOf(owned)),
  );
  return usableFirst(view, [...own, ...inClusterRepositories(view, owned)]);
}

/** An update waits for a volume's first backup only if that goes to a directory. Any other is slow, or may fill a host. */
export function inClusterRepositories(view: View, owned: OwnedVolume): readonly BackupSchedule[] {
  const takesVolume = ({ id, repository, target }: BackupSchedule): boolean =>
    !isOfficeTarget(target) &&
    backupRunsOf(view, id).some(
      ({ file }) =>
        repository !== undefined &&
        file?.snapshots?.repository === repository &&
        (target.type === 'directory' || file.snapshots.list.some(({ volume }) => volume === owned.volume.id)),
    );
  const clusters = coveringSchedules(view, owned).filter(takesVolume);
  return usableFirst(view, clusters).map((each) => pointScheduleOf(each, owned));
}

function usableFirst(view: View, schedules: readonly BackupSchedule[]): readonly BackupSchedule[] {
  const isFar = ({ target }: BackupSchedule): number => Number(hostOfTarget(target) === null);
  return schedules
    .filter(({ target }) => target.type === 'peer' || !isRehearsal(view))
    .sort((a, b) => isFar(a) - isFar(b));
}

function subjectOf({ app, volume }: OwnedVolume): BackupSchedule['subject'] {
  return { type: 'volume', app: app.id, name: volume.name };
}

/** See src/ledger/backups/point-schedules.ts. The id leaves out the target, which a restore of the cluster may change. */
function pointScheduleOf(cluster: BackupSchedule, owned: OwnedVolume): BackupSchedule {
  const { target, cron, zone, keep, passphrase, repository } = cluster;
  const id = hash('sha256', `points ${owned.app.id} ${owned.volume.name} ${repository}`).slice(0, 8);
  const marks = { isEnded: true, isInherited: true, isForPoints: true } as const;
  return { id, subject: subjectOf(owned), target, cron, zone, keep, passphrase, repository, ...marks };
}
