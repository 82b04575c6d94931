import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import type { RestorePointResource, UpdateInfoResource } from '../../../../src/api/updates/update.ts';
import {
  defaultTarget,
  describeDiscard,
  describeDiscarded,
  describeSkip,
  fittingPoint,
  newerCodeWarning,
  versionsIn,
  toDiscard,
} from '../../../../src/api/updates/way-back.ts';
import type { ConfigVars } from '../../../../src/api/config-vars.ts';
import { describeTakenBack } from '../../../../src/api/deploys/config-in-use.ts';
import { followRelease } from '../push/follow-release.ts';
import { CliError } from '../../line/cli-error.ts';
import { askYesOrNo, confirm } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases, releaseName, namedRelease } from '../releases.ts';
import { goBack } from './go-back.ts';
import { readUpdates } from './points.ts';
import { waitIfStrict } from '../push/wait-for-release.ts';
import { warnOfEndedData } from '../../data/ended-data.ts';

/** A script may have a terminal too, and must still get its rollback. */
const ASK_MS = 60_000;

export type RollbackWish = {
  /** A release or a restore point. */
  readonly to: string | undefined;
  readonly data: 'restore' | 'leave' | 'offer';
  readonly backsUp: boolean;
  readonly confirmed: string | undefined;
};

type Releases = {
  readonly target: ReleaseResource | undefined;
  readonly skipped: readonly ReleaseResource[];
  readonly current: ReleaseResource | undefined;
  readonly discarded: readonly ReleaseResource[];
  /** The release that undoes the rollback. */
  readonly replaced: Pick<ReleaseResource, 'label' | 'office_label'> | undefined;
};

/** Rolls back the code, and the data only if the user asks for it, names a restore point, or agrees at a terminal. */
export async function rollBack(context: Context, wish: RollbackWish): Promise<void> {
  const { screen, world } = context;
  const app = await context.app();
  // Code must roll back even if the restore points cannot be read.
  const info = await readUpdates(context, app).catch((error: unknown) => {
    if (wish.data === 'restore') throw error;
    return null;
  });
  const named = info?.points.find(({ id }) => id === wish.to);
  if (info && named && wish.data !== 'leave') return rollBackData(context, info, named, wish);
  const label = named?.releases.find((each) => [each.app.name, each.app.id].includes(app))?.label;
  const releases = await findReleases(
    context,
    label === undefined ? wish.to : context.site === null ? label : `site-${label}`,
  );
  const { current, target = current, skipped } = releases;
  const isNamed = wish.to !== undefined || releases.discarded.length > 0;
  const rollback = current && target && { current, target, skipped, isNamed };
  const point = named ?? (info && rollback && fittingPoint(info, rollback));
  if (wish.data === 'restore') {
    if (info && point) return rollBackData(context, info, point, wish);
    throw new CliError(`No restore point has the data of ${target?.label ?? app}. Nothing was changed`, {
      hint: 'Choose a copy from `kith backups -a APP`, or leave out --with-data',
    });
  }
  const warning = info && rollback && newerCodeWarning(info, rollback);
  const hasData = info?.has_data === true;
  const mayAsk =
    wish.data === 'offer' && world.stdin.isTTY === true && world.stderr.isTTY === true && screen.isForPerson;
  const asks = mayAsk && hasData && point?.obstacle === null;
  if (asks) {
    for (const text of [warning ?? [], info.cautions].flat()) screen.warn(text);
    const question = 'Without an answer in a minute, only the code goes back.\nBring back the data too?';
    if (await askYesOrNo(world, `${describeReturn(info, point, wish)}.\n${question}`, ASK_MS))
      return returnTo(context, info, point, wish);
  }
  await rollBackCode(context, releases);
  if (warning && !asks) screen.warn(warning);
  if (hasData && point)
    screen.warn(
      point.obstacle === null
        ? `To bring back the data of ${point.created_at} too, run: kith rollback ${point.id} --with-data -a ${app}`
        : `The restore point ${point.id} cannot bring back the data. ${point.obstacle}`,
    );
  else if (warning) screen.warn('No restore point has the data of that time. See `kith backups -a APP`');
}

async function findReleases(context: Context, wanted: string | undefined): Promise<Releases> {
  const { api } = context;
  const appPath = await context.appPath();
  const canary = (await api.get(`${appPath}/formation`)).find((entry) => entry.canary)?.canary;
  const newest = await newestReleases(api, appPath, 50);
  const eligible = newest.filter((release) => release.eligible_for_rollback);
  const discarded = toDiscard(newest);
  // The release before a canary may be an earlier canary.
  const name =
    wanted ?? (discarded.length > 0 || canary?.release || canary?.percent === 0 ? 'current' : undefined);
  return {
    ...(name === undefined
      ? defaultTarget(eligible)
      : { target: await namedRelease(context, name, 'run'), skipped: [] }),
    // The newest release may have failed, and so never ran.
    current: eligible[0],
    replaced:
      canary?.stable ?? (discarded.length > 0 ? eligible.find(({ current }) => current) : eligible[0]),
    discarded,
  };
}

async function rollBackCode(
  context: Context,
  { target, skipped, replaced, discarded }: Releases,
): Promise<void> {
  const { api, screen } = context;
  const [app, appPath] = [await context.app(), await context.appPath()];
  if (target === undefined)
    throw new CliError(`${app} has no release to roll back to`, { hint: 'See `kith releases -a APP`' });
  const nameOf = (release: Pick<ReleaseResource, 'label' | 'office_label'>): string =>
    releaseName({ isForPerson: screen.isForPerson || context.site !== null }, release);
  for (const each of discarded)
    if (!screen.isJson && each.id !== target.id)
      screen.note(describeDiscard({ ...each, label: nameOf(each) }));
  if (!screen.isJson && skipped.length > 0)
    screen.note(describeSkip(skipped.map((each) => ({ ...each, label: nameOf(each) }))));
  if (!screen.isJson && target.outcome?.state === 'failed')
    screen.warn(`${nameOf(target)} has failed before. For other releases, see \`kith releases -a APP\``);
  const nameVars = await watchVars(context);
  const began = performance.now();
  const made = await screen.progress(
    `Rolling back ${screen.app(app)} to ${screen.paintErr.green(nameOf(target))}`,
    () => api.post(`${appPath}/releases`, { release: target.id }),
    (release) => `done, ${releaseName(screen, release)}`,
  );
  const released = await followRelease(context, appPath, made);
  await nameVars();
  const ended = await waitIfStrict(context, released);
  await warnOfEndedData(context, began);
  if (screen.isJson) return screen.json(ended);
  if (ended.outcome?.state === 'live') screen.note(`${nameOf(ended)} is live`);
  const undo =
    replaced === undefined || replaced.label === target.label
      ? ''
      : `\nTo undo it, run: kith rollback ${nameOf(replaced)} -a APP`;
  screen.warn(`Rollback affects code and config vars. Databases and volumes stay as they are.${undo}`);
}

/** Returns a function that names the config vars which have changed since. It is silent if the user may not read them. */
async function watchVars(context: Context): Promise<() => Promise<void>> {
  const path = await context.appPath('/config-vars');
  const read = (): Promise<ConfigVars | null> => context.api.get(path).catch(() => null);
  const before = await read();
  return async () => {
    const after = before && (await read());
    const lines = before && after ? describeTakenBack(before, after) : [];
    if (lines.length > 0) context.screen.warn(lines.join('\n'));
  };
}

async function rollBackData(
  context: Context,
  info: UpdateInfoResource,
  point: RestorePointResource,
  wish: RollbackWish,
): Promise<void> {
  if (point.obstacle !== null)
    throw new CliError(`Cannot roll back to the restore point ${point.id}. ${point.obstacle}`, {
      hint: 'Nothing was changed. For other copies, see `kith backups -a APP`',
    });
  for (const text of info.cautions) context.screen.warn(text);
  await confirm(
    context.world,
    [info.name, await context.app()],
    wish.confirmed,
    describeReturn(info, point, wish),
  );
  await returnTo(context, info, point, wish);
}

async function returnTo(
  context: Context,
  { name }: UpdateInfoResource,
  point: RestorePointResource,
  { backsUp }: RollbackWish,
): Promise<void> {
  const { screen } = context;
  const nameVars = await watchVars(context);
  const replaced = await goBack(context, await context.app(), point.id, backsUp);
  await nameVars();
  if (screen.isJson) screen.json({ restored: point.id, restore_point: replaced });
  else screen.line(`${name} is back at ${point.created_at}, with its data: ${versionsIn(point)}`);
}

function describeReturn(
  info: UpdateInfoResource,
  point: RestorePointResource,
  { backsUp }: RollbackWish,
): string {
  return [
    `The restore point ${point.id} brings back ${versionsIn(point)} with the data of that time`,
    describeDiscarded(info, point.created_at),
    backsUp ? 'Kith saves the present data first, so you can undo this' : 'You cannot undo this',
  ].join('.\n');
}
