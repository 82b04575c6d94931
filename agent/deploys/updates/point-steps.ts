/* Saves and restores one app's share of a restore point. Each step is safe to repeat while the app is stopped. */
import { isDeepStrictEqual } from 'node:util';
import { mustFindApp } from '../../../src/api/app.ts';
import { mustFindBackup } from '../../../src/api/data/volume-backup.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AppId, VolumeId } from '../../../src/ids.ts';
import { OWN_DUMP } from '../../../src/interfaces/addon-provider.ts';
import type { Addons } from '../../../src/interfaces/addons.ts';
import type { Backups } from '../../../src/interfaces/backups.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Volumes } from '../../../src/interfaces/volumes.ts';
import type { StoredDump } from '../../../src/ledger/addons/addon-types.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { scheduledCopy } from '../../../src/ledger/backups/copies.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { releaseOfData } from '../../../src/ledger/outcomes/resumed.ts';
import type { PointJob, SavedApp } from '../../../src/ledger/restore-points/point-types.ts';
import { findPoint, runningJob } from '../../../src/ledger/restore-points/points.ts';
import { mustBeReal } from '../../../src/ledger/settings/standing.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { databasesToSave, hostForBackup, volumesOfJob } from '../../../src/api/updates/point-data.ts';
import { findSnapshot, isPrepared } from '../../../src/api/updates/point-snapshots.ts';
import { snapshotSchedules } from '../../../src/api/updates/snapshot-schedules.ts';
import { mayWork } from '../../../src/peer/updates/job-fence.ts';
import { withoutGuess } from '../../../src/ledger/containers/without-guess.ts';

export type PointParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'catchUp' | 'command' | 'when'>;
  readonly volumes: Pick<Volumes, 'store' | 'restoreBackup' | 'status'>;
  readonly backups: Pick<Backups, 'run' | 'mustHaveSnapshot' | 'restoreVolume' | 'whyNoRestic'>;
  readonly addons: Pick<Addons, 'dump' | 'restore' | 'serverApp'>;
  readonly dumps: {
    store(dump: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<StoredDump>;
    open(dump: StoredDump, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  };
};
export type PointWork = PointParts & { readonly job: PointJob; readonly signal: AbortSignal };

type SavedFiles = Pick<SavedApp['volumes'][number], 'backup' | 'run'>;

/** As long as the copy of a volume may take. */
const DATABASE_MS = 6 * 3_600_000;
/** Nobody has chosen to stop the app for longer. */
const UNATTENDED_MS = 5 * 60_000;

/** Call this before each change. Throws if another peer may have the job, or has got further with it. */
export async function mustOwn(
  { localPeer, job, signal }: PointWork,
  may: typeof mayWork = mayWork,
): Promise<void> {
  const peers = await localPeer.catchUp(signal);
  signal.throwIfAborted();
  const view = localPeer.view();
  const jobs = job.apps.flatMap((id) => view.apps.get(id) ?? []).map(runningJob);
  if (!jobs.some((each) => each?.id === job.id && each.stage === job.stage))
    throw new PlatformError('conflict', 'Another host has continued the job');
  if (!may({ view, self: localPeer.self, peers }, job))
    throw new PlatformError('unavailable', 'A host with the data, or too many others, cannot be reached');
}

export async function saveApp(work: PointWork, app: App): Promise<SavedApp> {
  const { localPeer, addons, dumps, job, signal } = work;
  const databases = [];
  for (const addon of job.isEmpty ? [] : databasesToSave(app)) {
    const within = AbortSignal.any([
      signal,
      AbortSignal.timeout(job.isUnattended ? UNATTENDED_MS : DATABASE_MS),
    ]);
    databases.push({ addon: addon.id, ...(await dumps.store(await addons.dump(addon, within), within)) });
  }
  const files = new Map<VolumeId, SavedFiles>();
  for (const volume of volumesOfJob(localPeer.view(), app, job))
    files.set(volume.id, await saveVolume(work, { app, volume }));
  return {
    release: savedRelease(app),
    types: [...app.formation.values()].map(({ type, quantity }) => ({
      type,
      quantity,
      settings: app.containers.get(type)?.settings ?? {},
      check: app.checks.get(type) ?? null,
    })),
    volumes: [...app.volumes.values()].map(({ id, mount }) => ({
      volume: id,
      mount: mount && { type: mount.type, path: mount.path },
      ...(files.get(id) ?? { backup: null }),
    })),
    databases,
  };
}

function savedRelease(app: App): SavedApp['release'] {
  const release = releaseOfData(app);
  return release?.slug == null ? null : release.id;
}

async function saveVolume(
  { localPeer, volumes, backups, job, signal }: PointWork,
  owned: OwnedVolume,
): Promise<SavedFiles> {
  signal.throwIfAborted();
  const { app, volume } = owned;
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  // A target that has gone away since the first pass fails the job, because nobody has checked the room for an archive.
  const schedule = snapshotSchedules(view, owned).find((each) => isPrepared(view, each, job.number));
  if (schedule === undefined)
    return {
      backup: await volumes.store({ app: app.id, volume: volume.id }, hostForBackup(volume, peers), true),
    };
  const run = await backups.run(schedule.id, job.number);
  const { error = 'its result did not arrive' } =
    localPeer.view().backups.runs.find(({ id }) => id === run) ?? {};
  if (error !== null)
    throw new PlatformError('unavailable', `Cannot back up the volume "${volume.name}": ${error}`);
  return { backup: null, run };
}

export async function restoreData(work: PointWork, app: App): Promise<void> {
  const { localPeer, volumes, backups, addons, dumps, job, signal } = work;
  const point = findPoint(app, job.to);
  for (const dump of point?.databases ?? []) {
    if (job.only?.includes(dump.addon) === false) continue;
    const addon = app.addons.get(dump.addon);
    if (addon === undefined)
      throw notFound('add-on', `A database of "${app.name}" no longer exists.`, 'See `kith addons`');
    if (addons.serverApp(addon.service) === null)
      mustBeReal(localPeer.view(), 'restore a database on an outside server');
    const within = AbortSignal.any([signal, AbortSignal.timeout(DATABASE_MS)]);
    const content = await dumps.open(dump, within);
    await mustOwn(work);
    await addons.restore(addon, content, within, OWN_DUMP);
  }
  for (const { volume, backup, run } of point?.volumes ?? []) {
    if (job.only?.includes(volume) === false) continue;
    await mustOwn(work);
    if (backup !== null)
      await volumes.restoreBackup({ app: app.id, volume }, mustFindBackup(app, backup).archive);
    if (run === undefined) continue;
    const stored = findSnapshot(localPeer.view(), run);
    if (stored === undefined)
      throw notFound('backup', `A backup of "${app.name}" no longer exists.`, 'See `kith backups`');
    await backups.restoreVolume(scheduledCopy(stored), { app: app.id, volume }, null);
  }
}

/** An app that joined the project after the point keeps its data, and stops. Privileges never come back this way. */
export async function restoreProgram(work: PointWork, app: App): Promise<void> {
  const { job } = work;
  const point = findPoint(app, job.to);
  if (point?.release == null) return scaleApp(work, app.id, []);
  if (app.current !== point.release || app.heldBack !== undefined)
    await write(
      work,
      { type: 'release.rollback', app: app.id, to: point.release },
      uuidOf('go back', `${job.id} ${app.id}`),
    );
  // A type with a volume cannot have several dynos, so the mounts change while it has none.
  const mounts = mountCommands(app, point);
  if (mounts.length > 0) await scaleApp(work, app.id, []);
  for (const command of [...mounts, ...settingCommands(app, point)]) await write(work, command);
  await scaleApp(work, app.id, point.types);
  // A stop remembers the scale, which the next start uses.
  if (job.staysStopped) await scaleApp(work, app.id, []);
}

/** Types that `wanted` lacks get no dynos. */
export async function scaleApp(work: PointWork, app: AppId, wanted: SavedApp['types']): Promise<void> {
  const updates = [...mustFindApp(work.localPeer.view(), app).formation.values()].flatMap((entry) => {
    const quantity = wanted.find(({ type }) => type === entry.type)?.quantity ?? 0;
    return quantity === entry.quantity ? [] : { type: entry.type, quantity };
  });
  if (updates.length > 0) await write(work, { type: 'formation.scale', app, updates });
}

/** Unmounts first, because another volume may have taken a path. */
function mountCommands({ id: app, volumes }: App, point: SavedApp): readonly Command[] {
  const moved = [...volumes.values()].flatMap(({ id: volume, mount: now }) => {
    const mount = point.volumes.find((each) => each.volume === volume)?.mount ?? null;
    return mount?.type === now?.type && mount?.path === now?.path
      ? []
      : ({
          type: 'volume.mount',
          app,
          volume,
          mount: mount && { process: mount.type, path: mount.path },
        } as const);
  });
  return [...moved.map((command) => ({ ...command, mount: null })), ...moved];
}

function* settingCommands({ id: app, containers, checks }: App, point: SavedApp): Generator<Command> {
  for (const { type: process, settings: saved, check } of point.types) {
    const [now, settings] = [withoutGuess(containers.get(process)?.settings ?? {}), withoutGuess(saved)];
    const cleared = Object.fromEntries(Object.keys(now).map((name) => [name, null]));
    if (!isDeepStrictEqual(now, settings))
      yield { type: 'container.update', app, process, settings: { ...cleared, ...settings }, files: {} };
    if (!isDeepStrictEqual(checks.get(process) ?? null, check))
      yield { type: 'check.set', app, process, setting: check };
  }
}

async function write(work: PointWork, command: Command, request: string | null = null): Promise<void> {
  await mustOwn(work);
  await work.localPeer.command(command, { user: work.job.user, request });
}
