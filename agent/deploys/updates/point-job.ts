/*
 * A job saves a restore point of some apps, and may then go back to an earlier one. Its stage is in the ledger, so
 * another peer or a restarted agent continues it. Placement runs none of the apps' dynos after the first stage. All data is
 * therefore from one moment, and a stage can be repeated from its start.
 *
 * 1. `preparing`: restic sends most of the data while the apps run, and the room for full copies is checked.
 * 2. `saving`: backs up each volume and database. The point is written together with the next stage. A failure leads
 *    to `abandoned`, and the apps start again unchanged.
 * 3. `restoring`: brings back data, settings and releases. A failure leads to `broken`. The data may then be from two
 *    moments, so the apps are scaled to zero, and `doctor` reports that.
 *
 * `src/peer/updates/job-fence.ts` decides which peer may do this during a split.
 */
import { runningDynos } from '../../../src/api/dynos/dyno.ts';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { isInTouch } from '../../../src/deploys/images/may-update.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import {
  RUNNING_STAGES,
  type JobStage,
  type PointJob,
  type SavedApp,
} from '../../../src/ledger/restore-points/point-types.ts';
import { runningJob } from '../../../src/ledger/restore-points/points.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { pause } from '../../lib/waiting/pause.ts';
import {
  restoreData,
  restoreProgram,
  saveApp,
  scaleApp,
  type PointParts,
  type PointWork,
  mustOwn,
} from './point-steps.ts';
import { preparePoint } from './prepare-point.ts';
import { mayGiveUp, mayWork } from '../../../src/peer/updates/job-fence.ts';

export type PointLimits = { readonly stopMs: number; readonly retry: BackOff };

const LIMITS: PointLimits = { stopMs: 5 * 60_000, retry: { firstMs: 2_000, maxMs: 30_000 } };
/** About a minute, in which a database server can start after a reboot. */
const RESTORE_TRIES_MAX = 6;
/** About 15 seconds, because giving up starts the apps again. */
const SAVE_TRIES_MAX = 4;
/** How long a user waits for the data's host before anything has stopped. */
const ASKED_MS = 15_000;
const ERROR_CHARS_MAX = 500;

/** The worker of a `point` duty. */
export async function runPointJob(
  parts: PointParts,
  { key }: Duty,
  signal: AbortSignal,
  limits: PointLimits = LIMITS,
): Promise<void> {
  const id = key.slice(key.indexOf('/') + 1);
  for (const stage of RUNNING_STAGES) {
    const [job] = appsIn(parts, id).map(runningJob);
    if (job?.stage === stage) await runStage({ ...parts, job, signal }, limits);
  }
}

async function runStage(work: PointWork, { stopMs, retry }: PointLimits): Promise<void> {
  const { localPeer, job, signal } = work;
  const isSaving = job.stage !== 'restoring';
  const isAsked = job.stage === 'preparing' && job.peer === localPeer.self;
  const withinMs = isAsked ? Math.min(stopMs, ASKED_MS) : stopMs;
  const isOver = (): boolean => appsIn(work, job.id).every((app) => runningJob(app)?.stage !== job.stage);
  for (let tries = 1; ; tries += 1) {
    const isReady = await localPeer.when(() => isOver() || isStill(work), { withinMs, signal });
    signal.throwIfAborted();
    if (isOver()) return;
    if (!isReady) {
      const why = 'A dyno did not stop, or a host with the data is unreachable';
      if (isSaving) return giveUp(work, new PlatformError('unavailable', why));
      // The other side of a split may be finishing the job. The duty reports this error, and tries again.
      throw new PlatformError('unavailable', why);
    }
    try {
      await mustOwn(work);
      return await (isSaving ? save(work) : restore(work));
    } catch (error) {
      signal.throwIfAborted();
      // The apps are down meanwhile, so a backup that cannot work ends at once.
      const mayPass =
        !isSaving || (error instanceof PlatformError && ['unavailable', 'conflict'].includes(error.code));
      if (!mayPass || tries >= (isSaving ? SAVE_TRIES_MAX : RESTORE_TRIES_MAX)) return giveUp(work, error);
    }
    await pause(backOffMs(retry, tries, Math.random()), signal);
  }
}

async function save(work: PointWork): Promise<void> {
  const { job } = work;
  const saved: Record<AppId, SavedApp> = {};
  const apps = appsIn(work, job.id);
  if (apps.length < job.apps.length)
    throw new PlatformError('unavailable', 'One of the apps was destroyed, or has another job');
  if (job.stage === 'preparing') {
    await preparePoint(work, apps);
    await advance(work, 'saving', null);
    return;
  }
  for (const app of apps) saved[app.id] = await saveApp(work, app);
  await advance(work, job.to === null ? 'succeeded' : 'restoring', null, saved);
}

async function restore(work: PointWork): Promise<void> {
  const { id } = work.job;
  for (const app of appsIn(work, id)) await restoreData(work, app);
  if (work.job.only === undefined) for (const app of appsIn(work, id)) await restoreProgram(work, app);
  await advance(work, 'succeeded', null);
}

async function giveUp(work: PointWork, error: unknown): Promise<void> {
  await mustOwn(work, mayGiveUp).catch(() => Promise.reject(error));
  const why = plainLine(messageOf(error), ERROR_CHARS_MAX);
  if (work.job.stage !== 'restoring') return advance(work, 'abandoned', why);
  for (const app of appsIn(work, work.job.id)) await scaleApp(work, app.id, []);
  return advance(work, 'broken', why);
}

async function advance(
  work: PointWork,
  stage: JobStage,
  error: string | null,
  saved: Readonly<Record<AppId, SavedApp>> = {},
): Promise<void> {
  const { localPeer, job } = work;
  if (error === null) await mustOwn(work);
  await localPeer.command(
    { type: 'point.advance', id: job.id, from: job.stage, stage, error, saved },
    { user: job.user, request: null },
  );
}

function appsIn({ localPeer }: PointParts, id: PointJob['id']): readonly App[] {
  return [...localPeer.view().apps.values()].filter((app) => runningJob(app)?.id === id);
}

function isStill(work: PointWork): boolean {
  const { localPeer, job } = work;
  const peers = localPeer.peers();
  if (!mayWork({ view: localPeer.view(), self: localPeer.self, peers }, job)) return false;
  return (
    !job.holds ||
    job.stage === 'preparing' ||
    appsIn(work, job.id).every(
      (app) =>
        (job.to === null || isInTouch(localPeer.view(), app, peers)) &&
        runningDynos(app, peers).every(({ index }) => index === null),
    )
  );
}
