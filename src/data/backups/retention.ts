import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import { isOfficeTarget } from '../../ledger/backups/backup-sites.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { isPointSchedule } from '../../ledger/backups/point-schedules.ts';
import { needsRun } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { nextTick } from '../../dynos/schedule/schedule.ts';
import { lastRunsWithFolders } from './folder-rules.ts';
import { awaitingRun } from '../../ledger/volumes/awaited-volumes.ts';

const FAILURES_KEPT = 10;

/** Runs for restore points displace no others. They go once no point needs them, and a newer good run exists. */
export function expiredOfSchedule(view: View, schedule: BackupSchedule): readonly BackupRun[] {
  if (isPointSchedule(schedule)) return expiredOfPoints(view, schedule);
  const { id, keep, subject, target } = schedule;
  const runs = backupRunsOf(view, id);
  const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  const newest = runs.find(({ error }) => error === null)?.serial ?? 0;
  // A site also backs up after changes, and a busy hour must not displace a week.
  const ofPeriods = isOfficeTarget(target) ? lastOfEachPeriod(runs, schedule) : [];
  const spared = [...ofPeriods, ...lastRunsWithFolders(view, runs)];
  return [
    ...expiredRuns(
      runs.filter(({ point }) => point === undefined),
      keep,
    ).filter((run) => !spared.includes(run)),
    ...runs.filter((run) => run.point !== undefined && run.serial < newest && !needsRun(app, run)),
  ].filter((run) => awaitingRun(view, run.id) === undefined);
}

/** The cluster's backups have the same volume, so no snapshot need outlast its point. Other runs age with those backups. */
function expiredOfPoints(
  view: View,
  { id, keep, subject, repository }: BackupSchedule,
): readonly BackupRun[] {
  const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  const runs = backupRunsOf(view, id);
  const ofCluster = view.backups.runs.filter(
    ({ error, file }) =>
      error === null && file?.snapshots !== undefined && file.snapshots.repository === repository,
  );
  return runs.filter((run) => {
    if (run.point !== undefined) return app?.hasEnded === true || (app !== undefined && !needsRun(app, run));
    return ofCluster.filter(({ at }) => at > run.at).length >= Math.min(keep, Math.max(1, ofCluster.length));
  });
}

/** The last good run between each two scheduled times, for `keep` such periods. `runs` are newest first. */
export function lastOfEachPeriod<Run extends Pick<BackupRun, 'at' | 'error'>>(
  runs: readonly Run[],
  schedule: Pick<BackupSchedule, 'cron' | 'zone' | 'keep'>,
): readonly Run[] {
  const good = runs.filter(({ error }) => error === null);
  const periods = Map.groupBy(good, ({ at }) => nextTick(schedule, at));
  return [...periods.values()].slice(0, schedule.keep).flatMap((each) => each.slice(0, 1));
}

/**
 * The runs that retention removes. Only good backups displace good backups, so no series of failures removes one.
 * @param runs one schedule's runs, newest first
 */
export function expiredRuns(runs: readonly BackupRun[], keep: number): readonly BackupRun[] {
  const good = runs.filter(({ error }) => error === null);
  const partial = runs.filter(({ error, file }) => error !== null && file !== null);
  const failed = runs.filter(({ file }) => file === null);
  const oldestKept = good[keep - 1]?.serial ?? 0;
  const surplus = new Set([...good.slice(keep), ...partial.slice(keep), ...failed.slice(FAILURES_KEPT)]);
  // After weeks without the target, a partial backup may have the only recent copy of a dead host's volume.
  const [fullest] = partial.toSorted((a, b) => (a.file?.gaps ?? 0) - (b.file?.gaps ?? 0));
  if (fullest !== undefined) surplus.delete(fullest);
  return runs.filter((run) => surplus.has(run) || run.serial < oldestKept);
}
