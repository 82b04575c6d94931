import { setTimeout as sleep } from 'node:timers/promises';
import type { VolumeShareResource } from '../../../../src/api/data/volume-share.ts';
import { startApp, stopOrStart } from '../../../../src/api/dynos/stop-start.ts';
import type { Client } from '../../api/client.ts';
import { readShares } from '../../data/volumes.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { COMPLETED_VAR } from '../../../../src/lib/settings/compose-marker.ts';
import { mustFindProjectApps } from './apply/project-apps.ts';
import { printWarnings } from '../../print/print-warnings.ts';
import { stopApp, waitUntilSteady } from './apply/wait.ts';
import { offerRestore } from '../../data/app-trash.ts';

const DEPENDENCY_MS = 120_000;

/** Stops each service before those that it depends on. The ledger remembers their scale. */
export async function stopProject(context: Context, name: string): Promise<void> {
  await stopApps(context, await dependentsFirst(context.api, name));
}

/** Starts the services with their earlier scale, and waits until they stay up. It applies no file. */
export async function startProject(context: Context, name: string): Promise<void> {
  const { api, screen } = context;
  const started: string[] = [];
  const all = await mustFindProjectApps(api, name);
  const services = all.filter(({ config }) => !(COMPLETED_VAR in config));
  for (const level of Map.groupBy(services, ({ marker }) => marker.depth).values()) {
    await waitBriefly(context, started);
    for (const { app } of level) {
      const formation = await api.get(`/apps/${app}/formation`);
      if (!formation.some(({ quantity }) => quantity > 0)) {
        // It may be a task, which must not run as a server.
        if (!formation.some(({ stopped_quantity }) => stopped_quantity)) {
          screen.warn(
            `${app} has no earlier scale, so it stays stopped. To start it, apply the project's file`,
          );
          continue;
        }
        await screen.progress(`Starting ${screen.app(app)}`, () => startApp(api, app));
      }
      started.push(app);
    }
  }
  // Services without dynos may have jobs too.
  for (const { app } of all) {
    const formation = await api.get(`/apps/${app}/formation`);
    if (formation.some(({ stopped_jobs }) => stopped_jobs))
      await stopOrStart(api, app, 'start', [], formation);
  }
  await waitUntilSteady(
    context,
    started.map((app) => ({
      app,
      mayEnd: services.some((each) => each.app === app && each.marker.type !== 'web'),
    })),
  );
}

export async function destroyProject(context: Context, name: string): Promise<void> {
  const apps = await dependentsFirst(context.api, name);
  await mustNotShareOutside(context.api, apps);
  await destroyApps(context, name, apps);
}

export async function stopApps(context: Context, apps: readonly string[], mayReturn = true): Promise<void> {
  const { screen } = context;
  for (const app of apps) {
    const stopped = await screen.progress(`Stopping ${screen.app(app)}`, () => stopApp(context, app, true));
    if (mayReturn) for (const entry of stopped) printWarnings(screen, entry);
  }
}

/** They go to the trash in one step, so an interruption leaves the project whole. */
export async function destroyApps(context: Context, project: string, apps: readonly string[]): Promise<void> {
  const { api, screen } = context;
  await stopApps(context, apps, false);
  const trashed = await api.post('/kith/trash/apps', { project, apps: [...apps] });
  for (const app of apps) await screen.progress(`Destroying ${screen.app(app)}`, async () => trashed);
  for (const { id } of trashed) await offerRestore(context, id);
}

async function dependentsFirst(api: Client, name: string): Promise<readonly string[]> {
  return (await mustFindProjectApps(api, name)).map(({ app }) => app).toReversed();
}

/** The wait has an end, because a service may need its dependent in order to become healthy. */
async function waitBriefly({ api, world }: Context, apps: readonly string[]): Promise<void> {
  const deadline = performance.now() + DEPENDENCY_MS;
  const isStarting = async (app: string): Promise<boolean> => {
    const dynos = (await api.get(`/apps/${app}/dynos`)).filter(({ one_off }) => one_off !== true);
    return dynos.length === 0 || dynos.some(({ state }) => state === 'starting');
  };
  for (const app of apps)
    while (performance.now() < deadline && (await isStarting(app))) await sleep(world.pollMs);
}

/** @throws CliError if an app that stays mounts a volume of these apps */
export async function mustNotShareOutside(api: Client, apps: readonly string[]): Promise<void> {
  const shares: VolumeShareResource[] = [];
  for (const app of apps)
    shares.push(...(await readShares(api, app)).filter((share) => share.app.name !== app));
  const outside = shares.find(({ app }) => !apps.includes(app.name));
  if (outside === undefined) return;
  const { app, volume, type, path } = outside;
  throw new CliError(
    `"${app.name}" uses the volume "${volume?.name}" of "${volume?.app.name}". Nothing was changed`,
    {
      hint: `Destroy both services, or run \`kith volumes:unshare ${type}:${path} -a ${app.name}\``,
    },
  );
}
