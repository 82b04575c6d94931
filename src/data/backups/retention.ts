import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupRun, BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { isPointSchedule } from '../../ledger/backups/point-schedules.ts';
import { needsRun } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { nightlyRuns } from './nightly-runs.ts';
import { lastRunsWithFolders } from './folder-rules.ts';
import { awaitingRun } from '../../ledger/volumes/awaited-volumes.ts';

const FAILURES_KEPT = 10;
/** Bounds the records of a target from which something deletes every backup. */
const MISSING_KEPT = 100;

/** Runs for restore points displace no others. They go once no point needs them, and a newer good run exists. */
export function expiredOfSchedule(view: View, schedule: BackupSchedule): readonly BackupRun[] {
  if (isPointSchedule(schedule)) return expiredOfPoints(view, schedule);
  const { id, keep, subject } = schedule;
  const runs = backupRunsOf(view, id);
  const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  const newest = runs.find(isGood)?.serial ?? 0;
  const counted = runs.filter(({ point }) => point === undefined);
  const spared = [
    ...nightlyRuns(counted.filter(isPresent), schedule),
    ...lastRunsWithFolders(view, runs.filter(isPresent)),
  ];
  return [
    ...expiredRuns(counted, keep).filter((run) => !spared.includes(run)),
    ...runs.filter((run) => run.point !== undefined && run.serial < newest && !needsRun(app, run)),
  ].filter((run) => run.missing !== 'away' && awaitingRun(view, run.id) === undefined);
}

/** The cluster's backups have the same volume, so no snapshot need outlast its point. Other runs age with those backups. */
function expiredOfPoints(
  view: View,
  { id, keep, subject, repository }: BackupSchedule,
): readonly BackupRun[] {
  const app = subject.type === 'cluster' ? undefined : view.apps.get(subject.app);
  const runs = backupRunsOf(view, id);
  const ofCluster = view.backups.runs.filter(
    (run) => isGood(run) && run.file?.snapshots !== undefined && run.file.snapshots.repository === repository,
  );
  return runs.filter((run) => {
    if (run.point !== undefined) return app?.hasEnded === true || (app !== undefined && !needsRun(app, run));
    return ofCluster.filter(({ at }) => at > run.at).length >= Math.min(keep, Math.max(1, ofCluster.length));
  });
}

/**
 * The runs that retention removes. Only good backups displace good backups, so no series of failures removes one.
 * The record of a missing backup goes once `keep` newer ones exist.
 * @param runs one schedule's runs, newest first
 */
export function expiredRuns(runs: readonly BackupRun[], keep: number): readonly BackupRun[] {
  const good = runs.filter(isGood);
  const lost = runs.filter((run) => !isPresent(run)).slice(Math.max(keep, MISSING_KEPT));
  const partial = runs.filter(isPresent).filter(({ error, file }) => error !== null && file !== null);
  const failed = runs.filter(({ file }) => file === null);
  const oldestKept = good[keep - 1]?.serial ?? 0;
  const surplus = new Set([
    ...lost,
    ...good.slice(keep),
    ...partial.slice(keep),
    ...failed.slice(FAILURES_KEPT),
  ]);
  // After weeks without the target, a partial backup may have the only recent copy of a dead host's volume.
  const [fullest] = partial.toSorted((a, b) => (a.file?.gaps ?? 0) - (b.file?.gaps ?? 0));
  if (fullest !== undefined) surplus.delete(fullest);
  return runs.filter((run) => surplus.has(run) || run.serial < oldestKept);
}

function isPresent({ missing }: BackupRun): boolean {
  return missing === undefined;
}

function isGood(run: BackupRun): boolean {
  return run.error === null && isPresent(run);
}
