import type { ImageUpdateResource, UpdateInfoResource } from '../../../../src/api/updates/update.ts';
import { COMPLETED_VAR } from '../../../../src/lib/settings/compose-marker.ts';
import { readEntry } from '../catalogue/entries.ts';
import { updateEntry } from '../catalogue/update-entry.ts';
import { runOnce } from '../compose/apply/dyno-changes.ts';
import { markerOf } from '../compose/apply/marker.ts';
import { restartFailed } from '../compose/apply/restart-failed.ts';
import { waitForApp } from '../compose/apply/wait.ts';
import { applyKept } from '../compose/kept/apply-kept.ts';
import { deployImage } from '../push/deploy-image.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { describeSkipped, isDue, skippedImages } from './due-images.ts';
import { guardUpdate, watchApps, type UpdateOutcome } from './guard-update.ts';
import { checkUpdates, ownersOf, whenIdle } from './points.ts';

/** Updates an app, or the project that it belongs to. A repeat does what is left. */
export async function applyUpdate(context: Context, app: string, backsUp: boolean): Promise<UpdateOutcome> {
  await whenIdle(context, app);
  const info = await context.screen.progress('Checking for updates', () => checkUpdates(context, app));
  const { name, entry, images } = info;
  if (entry !== null) {
    const options = { project: name, backsUp, pullsHeld: true, owners: await ownersOf(context, info) };
    return (await updateEntry(context, readEntry(entry.name, name), options)).result;
  }
  if (images.length === 0)
    throw new CliError(`"${name}" runs no image from a registry`, { hint: 'Deploy new code to update it' });
  const skipped = skippedImages(info);
  mustBeChecked(images.filter((image) => !skipped.includes(image)));
  const due = images.filter(isDue);
  return guardUpdate(context, { app, backsUp }, async ({ backUp, isRepeat }) => {
    if ((isRepeat || due.length > 0) && (await isHalfApplied(context, info))) {
      await applyKept(context, name, {
        pulls: true,
        pullsHeld: true,
        beforeChanges: backUp,
        owners: await ownersOf(context, info),
      });
      return;
    }
    for (const image of skipped) context.screen.warn(describeSkipped(image));
    if (due.length > 0) await backUp();
    if (due.length > 0 || isRepeat) await pullAll(context, info, due);
  });
}

/** A failed run may have left a service stopped or a migration undone. Only the file says what is missing. */
async function isHalfApplied({ api }: Context, { type, name }: UpdateInfoResource): Promise<boolean> {
  const [latest] = type === 'project' ? (await api.get(`/kith/projects/${name}`)).revisions : [];
  return latest?.has_source === true && latest.status !== 'succeeded';
}

function mustBeChecked(images: readonly ImageUpdateResource[]): void {
  const failed = images.find(({ status }) => status === 'failed' || status === 'unknown');
  if (failed !== undefined)
    throw new CliError(
      `Nothing was updated, because ${failed.image} could not be checked: ${failed.error ?? 'it has just changed'}`,
      {
        hint: `Try again later, or add a login for a private image. If the tag is gone, choose another in the project's file or with \`kith deploy IMAGE -a ${failed.app.name}\``,
      },
    );
}

/** Needs no Compose file, so it also works for projects without kept files, and keeps changes that were made by hand. */
async function pullAll(
  context: Context,
  info: UpdateInfoResource,
  due: readonly ImageUpdateResource[],
): Promise<void> {
  for (const [at, { id, name }] of info.apps.entries()) {
    const found = due.find(({ app }) => app.id === id);
    if (found !== undefined) {
      context.screen.note(`${context.screen.app(name)}: deploy a newer ${found.image}`);
      await deployImage(context, `/apps/${name}`, {
        image: found.image,
        architecture: found.architecture ?? undefined,
      });
    }
    if (info.type === 'project') await repeatTask(context, name, info.apps.slice(0, at));
  }
  await watchApps(context, info);
  const formations = await Promise.all(info.apps.map(({ id }) => context.api.get(`/apps/${id}/formation`)));
  if (formations.flat().every(({ quantity }) => quantity === 0))
    context.screen.warn(`${info.name} is stopped, so its new version has not run yet`);
}

/** A service that runs once, such as a migration, must run before the new images of its dependents. */
async function repeatTask(context: Context, app: string, earlier: UpdateInfoResource['apps']): Promise<void> {
  const path = `/apps/${app}` as const;
  const config = await context.api.get(`${path}/config-vars`);
  const marker = markerOf(config);
  if (marker === null || !(COMPLETED_VAR in config)) return;
  for (const { name } of earlier) {
    await restartFailed(context, name);
    await waitForApp(context, name);
  }
  context.screen.note(`${context.screen.app(app)}: run it once`);
  await runOnce({ context, path, service: { ...marker, size: null } });
}
