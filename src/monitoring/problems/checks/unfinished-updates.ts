import { peerRef } from '../../../api/peer-names.ts';
import { isInTouch } from '../../../deploys/images/may-update.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { isHeldByJob, pointsOf, runningJob, unfinishedIn } from '../../../ledger/restore-points/points.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { OwnSight } from '../sight.ts';
import { reachesServers } from '../../../peer/updates/job-fence.ts';

/** An update may stop a service to change its mounts. */
const STOPPED_MS = 5 * 60_000;
const SLOW_MS = 3_600_000;
const SHOWN_MS = 7 * 24 * 3_600_000;

/** Reports an update or return that has left the app stopped, or whose client never reported an outcome. */
export function unfinishedUpdates(
  { view, statuses, now }: Pick<OwnSight, 'view' | 'statuses' | 'now'>,
  app: App,
): readonly Problem[] {
  const job = app.restorePoints?.job;
  if (job == null) return [];
  // The time comes from another host's clock.
  const age = Math.abs(now - job.at);
  const given = { app: app.name, id: app.id, to: job.to, why: job.error };
  const away = statuses
    .filter(({ verdict }) => verdict !== 'alive')
    .map(({ peer }) => `"${peerRef(view, peer).name}"`);
  // Any host may have one of the backups.
  if (
    isHeldByJob(app) &&
    (!isInTouch(view, app, statuses) ||
      (job.stage === 'restoring' && away.length > 0) ||
      !reachesServers(view, statuses, job.servers ?? []))
  )
    return [problem('update_unfinished', { ...given, why: away.join(', ') || null, state: 'waiting' })];
  if (runningJob(app) !== null)
    return isHeldByJob(app) && age > SLOW_MS
      ? [problem('update_unfinished', { ...given, state: 'held' })]
      : [];
  const point = unfinishedIn(pointsOf(app));
  if (point === null || now - point.at > SHOWN_MS) return [];
  const isStopped =
    point.types.some(({ quantity }) => quantity > 0) &&
    app.formation.values().every(({ quantity }) => quantity === 0);
  if (isStopped && (age > STOPPED_MS || job.stage === 'broken' || point.outcome === 'failed'))
    return [problem('update_unfinished', { ...given, to: point.to, state: 'stopped' })];
  const isForgotten = point.reason === 'update' && point.outcome === 'open' && age > SLOW_MS;
  return isForgotten && point.apps.at(-1) === app.id
    ? [problem('update_unfinished', { ...given, to: null, state: 'running' })]
    : [];
}
