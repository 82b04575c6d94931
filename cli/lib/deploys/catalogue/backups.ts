import type { BackupScheduleResource } from '../../../../src/api/data/backup.ts';
import type { VolumeResource } from '../../../../src/api/data/volume.ts';
import { poll } from '../../api/poll.ts';
import { waitForApp } from '../compose/apply/wait.ts';
import { ApiError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { localZone } from '../../../../src/dynos/schedule/local-zone.ts';
import { volumesPath } from '../../data/volumes.ts';
import { replicateVolumes } from '../compose/apply/replicate.ts';
import { requestLiveCopy } from '../../data/live-copies.ts';

const FIRST_BACKUP_MS = 15 * 60_000;

type Protection = {
  readonly backsUp: boolean;
  readonly liveCopies: 'required' | 'if-possible' | 'none';
  readonly caches: readonly string[];
};

/** Where the cluster's policy is on, this only records the exceptions. */
export async function protectApps(
  context: Context,
  apps: readonly string[],
  { backsUp, liveCopies, caches }: Protection,
): Promise<void> {
  const found = await context.api.get('/kith/protection');
  const policy = found.why_paused === null && (found.backups || found.copies) ? found : null;
  if (policy === null && backsUp) await scheduleBackups(context, apps, caches);
  for (const volume of policy === null ? [] : await mountedVolumes(context, apps, [])) {
    if (!backsUp || caches.includes(volume.name)) await declineBackups(context, volume);
    if (liveCopies === 'none' && (volume.live_copy === undefined || volume.live_copy.inherited === true))
      await requestLiveCopy(context.api, volume.app.name, volume.id, { enabled: false });
  }
  if (liveCopies === 'required') await replicateVolumes(context, apps);
  else if (policy === null && liveCopies === 'if-possible') await replicateIfPossible(context, apps, caches);
}

async function declineBackups({ api, screen }: Context, { app, id, name }: VolumeResource): Promise<void> {
  await api.post(`/kith/apps/${app.id}/protection/opt-outs`, { volume: id }).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    screen.warn(`The cluster's policy still backs up ${name} of ${app.name}. Only an admin can end that`);
  });
}

/** Schedules nightly backups of each volume that has none, and waits for the first, which may restart the dynos. */
async function scheduleBackups(
  context: Context,
  apps: readonly string[],
  caches: readonly string[],
): Promise<void> {
  const { api, screen } = context;
  const schedules = await api.get('/kith/backup-schedules');
  const all = await mountedVolumes(context, apps, caches);
  const volumes = all.filter((volume) => !schedules.some((each) => isScheduleOf(each, volume)));
  try {
    for (const volume of volumes) await schedule(context, volume);
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    screen.warn('No backups are scheduled. Ask an admin to repeat this command');
  }
  for (const app of apps) await waitForApp(context, app);
}

/** Asks for live copies if another host could run the apps. The installation works without them. */
async function replicateIfPossible(
  context: Context,
  apps: readonly string[],
  caches: readonly string[],
): Promise<void> {
  const peers = await context.api.get('/kith/peers');
  if (peers.filter(({ runtime }) => runtime === 'docker').length < 2) return;
  const isWanted = ({ name, warn }: VolumeResource): boolean => warn !== false || !caches.includes(name);
  await replicateVolumes(context, apps, isWanted).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    context.screen.warn(`Not every volume has a live copy: ${error.message}`);
  });
}

function isScheduleOf(found: BackupScheduleResource, { name, app }: VolumeResource): boolean {
  return found.volume === name && found.app?.id === app.id;
}

async function schedule(context: Context, volume: VolumeResource): Promise<void> {
  const { api, screen, world } = context;
  const { name, app } = volume;
  const peer = await backupHost(context, volume);
  const { error } = await screen.progress(
    `Scheduling nightly backups of ${name} of ${screen.app(app.name)} to ${peer}`,
    async () => {
      const { id } = await api.post('/kith/backup-schedules', {
        subject: { type: 'volume', app: app.name, name },
        target: { type: 'peer', peer },
        engine: 'auto',
        default_time_zone: localZone(),
      });
      return poll(
        async () => (await api.get('/kith/backups')).find((backup) => backup.schedule === id) ?? null,
        {
          everyMs: world.pollMs,
          withinMs: FIRST_BACKUP_MS,
          lateMessage: 'Timed out waiting for the first backup',
          hint: 'See `kith backups`',
        },
      );
    },
  );
  if (error !== null) screen.warn(`The first backup had a problem: ${error}`);
  if (peer === volume.peer.name)
    screen.warn(
      `The backups are on the same host as the data. Add a target with \`kith backups:schedule volume ${name} --to TARGET -a ${app.name}\``,
    );
}

/** The other running host with the most free disk space, or else the volume's own. */
async function backupHost({ api }: Context, volume: VolumeResource): Promise<string> {
  const [other] = (await api.get('/kith/peers'))
    .filter(({ id, state, draining }) => id !== volume.peer.id && state === 'alive' && !draining)
    .sort((a, b) => (b.disk?.free_mib ?? 0) - (a.disk?.free_mib ?? 0));
  return (other ?? volume.peer).name;
}

async function mountedVolumes(
  { api }: Context,
  apps: readonly string[],
  caches: readonly string[],
): Promise<readonly VolumeResource[]> {
  const volumes = await Promise.all(apps.map((app) => api.get(volumesPath(app))));
  return volumes.flat().filter(({ name, mount }) => mount !== null && !caches.includes(name));
}
