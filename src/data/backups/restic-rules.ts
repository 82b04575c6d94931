import { PROVIDER_VAR, serverVolume, markedKind } from '../../lib/databases/servers.ts';
import { activeBackupSchedules } from '../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { allSnapshots, fileOfSnapshot, repositoryOfFile } from '../../ledger/backups/snapshots.ts';
import { runningJob } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { type AppVolume, isAmong, volumesOfSchedule } from './obstacles.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';

/** A little under a week, so that the check keeps its weekday. */
const CHECK_EVERY_MS = 6.5 * 24 * 3_600_000;
const LATE_PRUNE = { bytesMin: 1024 ** 3, sentShareMax: 0.005, roomShareMin: 0.1 } as const;
/** A job that takes longer is stuck, and must not hold up prunes for ever. */
const POINT_MS = 12 * 3_600_000;
/** Downloads from a bucket cost money, so a check reads a part of about this size. */
const PART_BYTES = 2 * 1024 ** 3;
/** Even the largest repository is read once a year. */
const PARTS_MAX = 52;

/** The backups in a repository, newest first. A backup of the cluster appears once for each of its snapshots. */
export function snapshotsIn({ backups }: Pick<View, 'backups'>, repository: string): readonly BackupRun[] {
  return backups.runs.flatMap((run) => {
    const { file } = run;
    if (file === null || repositoryOfFile(file) !== repository) return [];
    if (file.snapshots === undefined) return run;
    return allSnapshots(file.snapshots).map((each) => ({
      ...run,
      file: fileOfSnapshot({ ...file, name: repository }, each),
    }));
  });
}

export function isRepositoryInUse(view: View, name: string): boolean {
  return (
    snapshotsIn(view, name).length > 0 ||
    activeBackupSchedules(view).some(({ repository }) => repository === name)
  );
}

/**
 * A prune reads the names in all snapshots. For a large backup that hardly changes, it can wait for the weekly check.
 * @param runs one schedule's runs, newest first
 * @param roomBytes null for a bucket
 */
export function mayPruneLater(runs: readonly BackupRun[], roomBytes: number | null): boolean {
  const { bytes = 0, restic, snapshots } = runs[0]?.file ?? {};
  const parts = snapshots === undefined ? [restic] : allSnapshots(snapshots).map((each) => each.restic);
  const sentBytes = parts.reduce((sum, part) => sum + (part?.sentBytes ?? 0), 0);
  const { bytesMin, sentShareMax, roomShareMin } = LATE_PRUNE;
  return (
    bytes >= bytesMin && sentBytes <= bytes * sentShareMax && (roomBytes ?? Infinity) >= bytes * roomShareMin
  );
}

/** Whether an app may soon be stopped for its second snapshot in the repository. The lock of a prune would keep it stopped. */
export function awaitsPoint(view: View, repository: string, now: number): boolean {
  return snapshotsIn(view, repository).some(({ schedule, point, at }) => {
    const subject = view.backups.schedules.get(schedule)?.subject;
    const app = subject?.type === 'volume' ? view.apps.get(subject.app) : undefined;
    const isRecent = point !== undefined && Math.abs(now - at) < POINT_MS;
    return isRecent && app !== undefined && runningJob(app)?.number === point;
  });
}

/** `subset` is the part to read, such as `2/5`, or null if no check is due. A part that failed is read again. */
export function nextCheck(
  view: Pick<View, 'backups'>,
  schedule: string,
  repository: string,
  now: number,
): { readonly subset: string | null; readonly passed: number } {
  const found = view.backups.checks.get(schedule);
  const last = found?.repository === repository ? found : undefined;
  const passed = last?.passed ?? 0;
  if (last?.error === null && Math.abs(now - last.at) < CHECK_EVERY_MS) return { subset: null, passed };
  const bytes =
    view.backups.runs.find(
      (run) => run.schedule === schedule && run.file !== null && repositoryOfFile(run.file) === repository,
    )?.file?.bytes ?? 0;
  const target = view.backups.schedules.get(schedule)?.target;
  const isOverUplink = target !== undefined && isOfficeTarget(target);
  const parts = isOverUplink ? PARTS_MAX : Math.min(PARTS_MAX, Math.max(1, Math.ceil(bytes / PART_BYTES)));
  return { subset: `${(passed % parts) + 1}/${parts}`, passed };
}

/** Whether a backup reads its ledger back. Over the internet, doing so each time would cost as much as sending it. */
export function readsLedgerBack(
  { backups }: Pick<View, 'backups'>,
  { id, target }: BackupSchedule,
  intactAt: number,
  now: number,
): boolean {
  return (
    'peer' in target || backups.checks.get(id)?.error != null || Math.abs(now - intactAt) >= CHECK_EVERY_MS
  );
}

export function isServerVolume({ app, volume }: AppVolume): boolean {
  return app.config.has(PROVIDER_VAR) && serverVolume(app)?.id === volume.id;
}

/** Whether it belongs to a server that writes its own archives. Other volumes are read at one instant. */
export function packsItself(owned: AppVolume): boolean {
  return isServerVolume(owned) && markedKind(owned.app) === null;
}

/** A note on each volume that has a restic schedule and is also packed with the cluster, if `changed` is one of the two. */
export function packedTwice(view: View, changed: BackupSchedule): readonly string[] {
  const schedules = activeBackupSchedules(view).filter(({ isInherited }) => isInherited !== true);
  return schedules
    .filter(({ subject, repository }) => subject.type === 'cluster' && repository === undefined)
    .flatMap((whole) => {
      const names = (whole.id === changed.id ? schedules : [changed]).flatMap(({ subject, repository }) =>
        subject.type === 'volume' && repository !== undefined ? [subject] : [],
      );
      return volumesOfSchedule(view, whole)
        .filter((each) => isAmong(each, names))
        .map(
          ({ app, volume }) =>
            `The cluster's schedule ${whole.id} also packs "${volume.name}" of "${app.name}", which stops its dynos. To leave it to restic, repeat that schedule with --without ${app.name}/${volume.name}`,
        );
    });
}
