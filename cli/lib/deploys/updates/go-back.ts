import type { RestorePointResource, UpdateInfoResource } from '../../../../src/api/updates/update.ts';
import { MARKER_VAR } from '../../../../src/lib/settings/compose-marker.ts';
import { markerOf } from '../compose/apply/marker.ts';
import { applyKept, type KeptOptions } from '../compose/kept/apply-kept.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { watchApps } from './guard-update.ts';
import { ownersOf, settle, waitForJob, whenIdle } from './points.ts';

function mustFindPoint({ name, points, apps }: UpdateInfoResource, id: string): RestorePointResource {
  const found = points.find((point) => point.id === id);
  if (found !== undefined) return found;
  throw new CliError(`"${name}" has no restore point "${id}"`, {
    hint: `See \`kith updates -a ${apps.at(-1)?.name ?? name}\``,
  });
}

/**
 * Brings back the images, file and data of a restore point, and waits until the apps stay up.
 * @returns the point that holds the replaced data
 */
export async function goBack(
  context: Context,
  app: string,
  id: string,
  backsUp: boolean,
): Promise<string | null> {
  const { api, screen } = context;
  const before = await whenIdle(context, app);
  const file = await oldFile(context, before, mustFindPoint(before, id));
  const job = await api.post(`/kith/apps/${app}/restore-points/${id}/returns`, {
    stay_stopped: file !== null,
    backup: backsUp,
  });
  const info = await waitForJob(
    context,
    app,
    backsUp ? `Saving the present data of ${before.name}, and going back to ${id}` : `Going back to ${id}`,
  );
  const why = info.job?.error ?? 'Another job has replaced it';
  if (info.points.every((point) => point.id !== job.id))
    throw new CliError(`Nothing was changed. ${why}`, {
      hint: backsUp
        ? 'Fix the cause. If the present data is too damaged to save, go back without a backup (--no-backup)'
        : 'Fix the cause, and go back again',
    });
  const replaced = info.points.find((point) => point.id === info.unfinished);
  if (backsUp)
    screen.note(`To return to the replaced data: kith rollback ${replaced?.id ?? job.id} -a ${app}`);
  try {
    if (info.job?.stage !== 'succeeded')
      throw new CliError(`"${info.name}" stays stopped, because it was not fully restored: ${why}`, {
        hint: 'Fix the cause, and go back again',
      });
    if (file === null) await watchApps(context, info);
    else {
      await keepMarkers(context, replaced?.releases ?? []);
      await applyKept(context, info.name, file);
    }
  } catch (error) {
    await settle(context, app, info.unfinished, 'failed');
    throw error;
  }
  await settle(context, app, info.unfinished, 'succeeded');
  return backsUp ? (replaced?.id ?? job.id) : null;
}

/** Tries the point's Compose file while the apps still run. A file that no longer works must not keep the data away. */
async function oldFile(
  context: Context,
  info: UpdateInfoResource,
  { revision }: RestorePointResource,
): Promise<KeptOptions | null> {
  if (revision === null || revision === info.revision) return null;
  const file = { revision, keepsImages: true, keepsEdits: true, owners: await ownersOf(context, info) };
  try {
    await applyKept(context, info.name, { ...file, isDryRun: true, isQuiet: true });
    return file;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    context.screen.warn(
      `The project keeps its present file, ports and privileges, because the earlier file cannot be applied: ${error.message}`,
    );
    return null;
  }
}

/**
 * A run removes only what a service's marker lists, and the rollback has brought back the old marker. So this adds
 * what the newer file has set outside the release, such as a published port.
 */
async function keepMarkers({ api }: Context, releases: RestorePointResource['releases']): Promise<void> {
  for (const { app, id } of releases) {
    const old = markerOf(await api.get(`/apps/${app.id}/config-vars`));
    const newer = markerOf(await api.get(`/apps/${app.id}/releases/${id}/config-vars`));
    if (old === null || newer === null) continue;
    const { config, catalogue, images, urls, sources } = old;
    const marker = { ...newer, config, catalogue, images, urls, sources: { ...newer.sources, ...sources } };
    await api.patch(`/apps/${app.id}/config-vars`, { [MARKER_VAR]: JSON.stringify(marker) });
  }
}
