import { RUNNING_STAGES } from '../../../../src/ledger/restore-points/point-types.ts';
import type { PointJobResource, UpdateInfoResource } from '../../../../src/api/updates/update.ts';
import { messageOf } from '../../../../src/errors.ts';
import { poll } from '../../api/poll.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { foreignApps } from '../../foreign-apps.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';

/** A silent registry takes 20 seconds for each six images. */
const CHECK_MS = 5 * 60_000;

export function readUpdates({ api }: Context, app: string): Promise<UpdateInfoResource> {
  return api.get(`/kith/apps/${encodeURIComponent(app)}/updates`);
}

export function checkUpdates({ api }: Context, app: string): Promise<UpdateInfoResource> {
  return api.post(`/kith/apps/${encodeURIComponent(app)}/updates/checks`, undefined, { timeoutMs: CHECK_MS });
}

/** The cluster continues a job whose client was killed, so a repeat waits for that job first. */
export async function whenIdle(context: Context, app: string): Promise<UpdateInfoResource> {
  const info = await readUpdates(context, app);
  return isRunning(info.job)
    ? await waitForJob(context, app, 'Waiting for an earlier backup or restore')
    : info;
}

/** Resolves once the point is stored. The apps are starting again by then. */
export async function savePoint(
  context: Context,
  app: string,
  reason: 'manual' | 'update',
): Promise<UpdateInfoResource> {
  const { name, cautions } = await whenIdle(context, app);
  for (const text of cautions) context.screen.warn(text);
  const { id } = await context.api.post(`/kith/apps/${app}/restore-points`, { reason });
  const info = await waitForJob(context, app, `Backing up ${name}`);
  if (info.points.some((point) => point.id === id)) return info;
  const why = info.job?.error ?? 'another job has replaced it';
  throw reason === 'update'
    ? new CliError(`Nothing was updated, because a backup failed: ${why}`, {
        hint: 'Try again, or add --no-backup',
      })
    : new CliError(`The backup failed: ${why}`, { hint: 'Fix the cause, and try again' });
}

export function waitForJob(context: Context, app: string, text: string): Promise<UpdateInfoResource> {
  const look = async (): Promise<UpdateInfoResource | null> => {
    const info = await readUpdates(context, app);
    return isRunning(info.job) ? null : info;
  };
  const limits = {
    everyMs: context.world.pollMs,
    withinMs: COPY_MS,
    lateMessage: 'Timed out waiting for the cluster, which continues by itself',
    hint: `See \`kith updates -a ${app}\``,
  };
  return context.screen.progress(
    text,
    () => poll(look, limits),
    ({ job }) => (job?.stage === 'succeeded' ? 'done' : 'failed'),
  );
}

/** A failure to record the outcome must not hide the outcome. The point then stays open, which `doctor` reports. */
export async function settle(
  { api, screen }: Context,
  app: string,
  point: string | null,
  outcome: 'succeeded' | 'failed',
): Promise<void> {
  if (point === null) return;
  await api
    .patch(`/kith/apps/${app}/restore-points/${point}`, { outcome })
    .catch((error: unknown) => screen.warn(`The outcome was not recorded: ${messageOf(error)}`));
}

/** The user has named one of these very apps, so the project's name did not match by accident. */
export async function ownersOf({ api }: Context, { apps }: UpdateInfoResource): Promise<readonly string[]> {
  return (
    await foreignApps(
      api,
      apps.map(({ name }) => name),
    )
  ).map(({ user }) => user);
}

function isRunning(job: PointJobResource | null): boolean {
  return job !== null && RUNNING_STAGES.includes(job.stage);
}
