/* When a dyno that cannot run beside its replacement may stop for a new stack image. */
import { ALL_ENGINES } from '../../lib/databases/engines.ts';
import { nextBackup } from '../../data/backups/next-backup.ts';
import { isClockSet, lastTick, nextTick } from '../../dynos/schedule/schedule.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupSubject } from '../../ledger/backups/backup-types.ts';
import { isRestoring } from '../../ledger/images/image-trial.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import { dueReleases } from '../../ledger/releases/release-status.ts';
import { runningJob } from '../../ledger/restore-points/points.ts';
import type { View } from '../../ledger/view.ts';
import { isKithServer, knownEngine } from '../../lib/databases/servers.ts';

/** The night's backups begin at the same hour, and come first. */
const WINDOW_MS = 3 * 3_600_000;
/** A host that has missed its hour for this long is probably always off or busy then. */
const OVERDUE_MS = 3 * 86_400_000;

/** A policy that is off still has an hour. All times are wall ms. */
export function isStopHour(view: View, since: number, now: number): boolean {
  const tick = isClockSet(now) ? lastTick(policyOf(view), now) : null;
  return tick !== null && tick > since && now - tick <= WINDOW_MS;
}

export function isOverdue(view: View, since: number, now: number): boolean {
  return now - (nextTick(policyOf(view), since) ?? since) >= OVERDUE_MS;
}

/**
 * Whether a job uses the app, its volumes or the databases that it serves.
 * @param jobs the ids of the backup schedules and the add-ons that any host is working on
 */
export function isInJob(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  jobs: readonly string[],
  now: number,
): boolean {
  const users = [...view.apps.values()].filter((each) => !each.destroyed && uses(each, app));
  const ids = new Set(users.map(({ id }) => id));
  const isAffected = (subject: BackupSubject): boolean => subject.type === 'cluster' || ids.has(subject.app);
  return (
    users.some((user) => hasJob(user) || user.addons.keys().some((id) => jobs.includes(id))) ||
    app.volumes
      .values()
      .some(({ hold, ready, recovery }) => hold !== null || !ready || recovery !== undefined) ||
    peers.some(
      ({ verdict, facts }) =>
        verdict !== 'down' && verdict !== 'gone' && facts?.oneOffs.some((dyno) => ids.has(dyno.app)),
    ) ||
    activeBackupSchedules(view).some(
      (schedule) =>
        isAffected(schedule.subject) &&
        (jobs.includes(schedule.id) ||
          nextBackup(schedule, backupRunsOf(view, schedule.id)[0], now) === 'due'),
    )
  );
}

function hasJob(app: App): boolean {
  return (
    runningJob(app) !== null ||
    isRestoring(app) ||
    dueReleases(app).length > 0 ||
    app.addons.values().some(({ state }) => state === 'provisioning')
  );
}

/** An add-on's URL is sealed, so it counts for every server that may be of its kind. */
function uses(user: App, app: App): boolean {
  if (user.id === app.id || user.shares.values().some(({ owner }) => owner === app.id)) return true;
  if (app.group !== null && user.group?.id === app.group.id) return true;
  if (!isKithServer(app)) return false;
  const engine = knownEngine(app);
  const kinds = ALL_ENGINES.filter((kind) => kind.engine === (engine ?? kind.engine));
  return [...user.attachments.values(), ...user.addons.values()].some(({ plan }) =>
    kinds.some(({ provider }) => plan.startsWith(`${provider}:`)),
  );
}
