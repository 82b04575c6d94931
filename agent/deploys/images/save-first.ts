import { randomUUID } from 'node:crypto';
import { isAllowed, roleOf } from '../../../src/api/access.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import type { CatalogueEntryResource } from '../../../src/api/install.ts';
import { findProjects } from '../../../src/api/projects/find-projects.ts';
import { hasDataToSave, planJob } from '../../../src/api/updates/plan-job.ts';
import { volumesToSave } from '../../../src/api/updates/point-data.ts';
import { subjectFor } from '../../../src/api/updates/subjects.ts';
import { isKithServer } from '../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OpId } from '../../../src/ids.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Volumes } from '../../../src/interfaces/volumes.ts';
import { isLocalUser } from '../../../src/ledger/access/permissions.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { activeBackupSchedules } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupRun } from '../../../src/ledger/backups/backup-types.ts';
import type { CommandOf } from '../../../src/ledger/command.ts';
import { runningImage } from '../../../src/ledger/images/running-image.ts';
import { findPoint, POINT_ID_CHARS, runningJob } from '../../../src/ledger/restore-points/points.ts';
import { inClusterRepositories } from '../../../src/api/updates/snapshot-schedules.ts';
import { backupChoice, schedulesOf } from '../../../src/ledger/protection/opt-outs.ts';
import { policyOf } from '../../../src/ledger/protection/policy.ts';
import { recordPointSchedule } from '../lib/record-point-schedule.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { Pulled, PullJob } from './pull-image.ts';

export type SaveParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'command' | 'when' | 'peers' | 'open'>;
  readonly backups: Pick<Backups, 'run' | 'whyNoRestic'>;
  readonly volumes: Pick<Volumes, 'status'>;
  readonly readCatalogue: () => Promise<readonly CatalogueEntryResource[]>;
};

type Work = SaveParts & Pick<PullJob, 'request' | 'print' | 'signal'> & { readonly app: App };
type Start = CommandOf<'point.start'>;

/** The app is stopped for the copy, which a slow disk makes in a minute or two. */
const POINT_GIB_MAX = 2;
const POINT_MS = 3_600_000;
const RECORD_MS = 30_000;
// A build that stays silent is stopped.
const REMIND_MS = 60_000;

/** Saves the data before a new image replaces the running one, and puts an automatic update on trial. */
export async function saveFirst(
  parts: SaveParts,
  job: Pick<PullJob, 'request' | 'print' | 'signal'>,
  { slug }: Pulled,
): Promise<void> {
  const app = mustFindApp(parts.localPeer.view(), job.request.app.id);
  const { updates = app.imageUpdates, trial, refuse } = job.request;
  const isReplacement =
    app.recent.slugs.length > 0 && runningImage(app)?.id !== slug.id && refuse?.() == null;
  const work = { ...parts, ...job, app };
  using _ = setInterval(() => job.print('       Still backing up...'), REMIND_MS);
  const backups = isReplacement && updates?.backsUp === true ? await runSchedules(work) : [];
  const wantsPoint = isReplacement && trial !== undefined && updates?.savesPoint === true;
  const point = wantsPoint ? await tryPoint(work, backups.length > 0) : null;
  const saved = point === null ? { backups } : { backups: [], point };
  job.signal.throwIfAborted();
  if (trial !== undefined)
    await parts.localPeer.command(
      { type: 'image.trial', app: app.id, trial: { ...trial, ...saved, state: 'watching', notes: [] } },
      BY_KITH,
    );
}

/** Returns the id of the point, if one was saved. */
async function tryPoint(work: Work, hasBackups: boolean): Promise<string | null> {
  const start = await planPoint(work);
  if (start === null) return null;
  const error = await savePoint(work, start);
  if (error === null) return start.job.id;
  if (!hasBackups) throw failure(error);
  work.print(` !     No restore point was saved: ${error}`);
  return null;
}

/** Null if there is nothing to save, or a point would do harm. */
async function planPoint(work: Work): Promise<Start | null> {
  const {
    localPeer,
    app,
    request: { user },
  } = work;
  const [view, at] = [localPeer.view(), Date.now()];
  const subject = subjectFor(app, app.group === null ? [] : findProjects(view, localPeer));
  const { apps, project } = subject;
  const entries = project?.entry == null ? [] : await work.readCatalogue();
  const caches = entries.find(({ name }) => name === project?.entry)?.caches ?? [];
  if (apps.some(isKithServer) || !apps.some((each) => hasDataToSave(view, each, caches))) return null;
  const why = await whyNoPoint(work, apps, caches);
  if (why !== null) {
    work.print(` !     No restore point was saved: ${why}`);
    return null;
  }
  const id = randomUUID().slice(0, POINT_ID_CHARS);
  return planJob(
    view,
    subject,
    {
      id,
      at,
      user,
      caches,
      reason: 'update',
      to: null,
      staysStopped: false,
      isUnattended: true,
    },
    localPeer,
  );
}

async function whyNoPoint(
  { localPeer, volumes, request: { user } }: Work,
  apps: readonly App[],
  caches: readonly string[],
): Promise<string | null> {
  const view = localPeer.view();
  const caller = { user, role: roleOf(view, user) };
  if (apps.length > 1 && !isLocalUser(user) && !apps.every((app) => isAllowed(view, caller, 'deploy', app)))
    return `${user} may not deploy every service of the project`;
  let total = 0;
  for (const app of apps)
    for (const volume of volumesToSave(view, app, caches)) {
      const status = await volumes.status({ app: app.id, volume: volume.id }).catch(() => null);
      // A volume that takes long to measure would also keep its app stopped for long.
      if (status?.bytes == null || status.isMeasuring === true)
        return `the size of the volume "${volume.name}" is unknown`;
      total += status.bytes;
    }
  return total > POINT_GIB_MAX * 1024 ** 3 ? `the volumes hold more than ${POINT_GIB_MAX} GiB` : null;
}

/** Returns the error, or null once the point is stored. */
async function savePoint(
  { localPeer, app, request, print, signal }: Work,
  start: Start,
): Promise<string | null> {
  const { id, user } = start.job;
  const now = (): App => localPeer.view().apps.get(app.id) ?? app;
  const untilIdle = (): Promise<boolean> =>
    localPeer.when(() => runningJob(now()) === null, { withinMs: POINT_MS, signal });
  print(`-----> Backing up to the restore point ${id}`);
  await untilIdle();
  signal.throwIfAborted();
  await localPeer.command(start, { user, request: null, act: request.act });
  await localPeer.when(() => now().restorePoints?.job?.id === id, { withinMs: RECORD_MS, signal });
  if (!(await untilIdle())) throw failure('it has not ended in time');
  return findPoint(now(), id) === undefined
    ? (now().restorePoints?.job?.error ?? 'another job has replaced it')
    : null;
}

async function runSchedules(work: Work): Promise<readonly OpId[]> {
  const { localPeer, backups, app, print, signal } = work;
  const view = localPeer.view();
  const schedules = activeBackupSchedules(view).filter(
    ({ subject }) => subject.type !== 'cluster' && subject.app === app.id,
  );
  // The policy leaves a volume to the cluster's backups if it fits on no host.
  for (const volume of policyOf(view).hasBackups ? app.volumes.values() : []) {
    const [schedule] = inClusterRepositories(view, { app, volume });
    if (schedule === undefined || backupChoice(view, schedule.subject) !== 'policy') continue;
    const former = schedulesOf(view, schedule.subject);
    if (former.length === 0 || former.some(({ isEnded }) => !isEnded)) continue;
    const obstacle = await recordPointSchedule(work, schedule);
    if (obstacle !== null) throw failure(obstacle);
    schedules.push(schedule);
  }
  if (schedules.length === 0)
    print(' !     No backup was made: the app has no backup schedule. See `kith help backups:schedule`');
  const runs: OpId[] = [];
  for (const { id, subject } of schedules) {
    signal.throwIfAborted();
    print(`-----> Backing up the ${subject.type === 'volume' ? `volume ${subject.name}` : subject.type}`);
    const op = await backups.run(id);
    const find = (): BackupRun | undefined => localPeer.view().backups.runs.find((run) => run.id === op);
    await localPeer.when(() => find() !== undefined, { withinMs: RECORD_MS, signal });
    const { file = null, error = 'its result did not arrive' } = find() ?? {};
    if (file === null) throw failure(error);
    if (error !== null) print(` !     ${error}`);
    runs.push(op);
  }
  return runs;
}

function failure(why: string | null): PlatformError {
  return new PlatformError('unavailable', `The backup failed: ${why}`, {
    hint: 'See `kith backups`, or deploy with --no-backup-first',
  });
}
