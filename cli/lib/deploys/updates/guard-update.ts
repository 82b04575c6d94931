import type { UpdateInfoResource, VersionChange } from '../../../../src/api/updates/update.ts';
import { distinctVersions } from '../../../../src/ledger/images/image-version.ts';
import { hasErrors } from '../../../../src/ledger/outcomes/has-errors.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { restartFailed } from '../compose/apply/restart-failed.ts';
import { waitUntilSteady } from '../compose/apply/wait.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';
import { savePoint, settle, whenIdle } from './points.ts';

export type UpdateOutcome = {
  readonly outcome: 'updated' | 'unchanged';
  /** The way back. */
  readonly restore_point: string | null;
  /** Present if the new version runs, but answers with errors. */
  readonly errors?: string;
  /** Present if images were replaced. */
  readonly versions?: readonly VersionChange[];
};

export type Guard = {
  /** Must be awaited before the first change. */
  readonly backUp: () => Promise<void>;
  /** An earlier attempt has not succeeded, so the outcome needs watching even if no change is left. */
  readonly isRepeat: boolean;
};

type Guarded = {
  /** Any app of the project. */
  readonly app: string;
  readonly backsUp: boolean;
};

/** Runs an update between a restore point and the record of its outcome. */
export async function guardUpdate(
  context: Context,
  { app, backsUp }: Guarded,
  update: (guard: Guard) => Promise<unknown>,
): Promise<UpdateOutcome> {
  const info = await whenIdle(context, app);
  const earlier = info.points.find(({ id }) => id === info.unfinished);
  if (earlier?.reason === 'return' && info.job?.stage === 'broken')
    throw new CliError(`Nothing was updated, because only a part of the data of "${info.name}" is restored`, {
      hint: `First run \`kith rollback --with-data -a ${app}\``,
    });
  const run = { point: earlier?.reason === 'update' ? earlier.id : null, hasBegun: false };
  const isRepeat = run.point !== null;
  context.screen.hasWayBack = isRepeat;
  const backUp = async (): Promise<void> => {
    if (backsUp) {
      run.point = (await savePoint(context, app, 'update')).unfinished;
      context.screen.hasWayBack = true;
      context.screen.note(`To undo this update: kith rollback ${run.point} -a ${app}`);
    }
    run.hasBegun = true;
  };
  try {
    await update({ backUp, isRepeat });
  } catch (cause) {
    await settle(context, app, run.point, 'failed');
    if (run.point !== null)
      context.screen.note(
        `The update has not succeeded. To go back with the data: \`kith rollback ${run.point} -a ${app}\``,
      );
    throw cause;
  }
  if (!run.hasBegun && !isRepeat) return { outcome: 'unchanged', restore_point: null };
  const effects = await effectsOf(context, info);
  await settle(context, app, run.point, effects.errors === undefined ? 'succeeded' : 'failed');
  for (const each of effects.versions ?? [])
    context.screen.note(`${context.screen.app(each.app)}: from ${each.from} to ${each.to}`);
  return { outcome: 'updated', restore_point: run.point, ...effects };
}

/** The last line of an update. */
export function describeOutcome(
  name: string,
  app: string,
  { outcome, errors, restore_point }: UpdateOutcome,
): string {
  if (errors === undefined) return outcome === 'updated' ? `Updated ${name}` : 'Nothing to update';
  const back =
    restore_point === null ? `kith rollback -a ${app}` : `kith rollback ${restore_point} -a ${app}`;
  return `${errors}. To go back: ${back}`;
}

/** The update has already waited for the verdicts. It may have removed a service. */
async function effectsOf(
  { api }: Context,
  before: UpdateInfoResource,
): Promise<Pick<UpdateOutcome, 'errors' | 'versions'>> {
  const errors: string[] = [];
  const versions: VersionChange[] = [];
  for (const { id, name } of before.apps) {
    const [release] = (await orAbsent(newestReleases(api, `/apps/${id}`, 1))) ?? [];
    if (hasErrors(release?.outcome))
      errors.push(`${name} now answers with errors: ${release.outcome.reason}`);
    const old = before.images.find(({ app }) => app.id === id);
    const now = old && (await orAbsent(api.get(`/kith/apps/${id}/image`)));
    if (!now || now.digest === old.digest) continue;
    const [from, to] = distinctVersions(old, now);
    versions.push({ app: name, from, to });
  }
  return {
    ...(errors.length > 0 && { errors: errors.join('. ') }),
    ...(versions.length > 0 && { versions }),
  };
}

/** Waits until all apps stay up. They start together after a job, so one may have crashed for want of another. */
export async function watchApps(context: Context, { apps }: UpdateInfoResource): Promise<void> {
  for (const { name } of apps) await restartFailed(context, name);
  await waitUntilSteady(
    context,
    apps.map(({ name }) => ({ app: name, mayEnd: false })),
  );
}
