import { describeCrash } from '../../../../../src/outcomes/judge/hopeless-dynos.ts';
import { hasEnded } from '../../../../../src/api/deploys/steadiness.ts';
import type { FormationResource } from '../../../../../src/api/dynos/formation.ts';
import { scaleAtStop, stopOrStart } from '../../../../../src/api/dynos/stop-start.ts';
import { poll } from '../../../api/poll.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import {
  areAll,
  describeWait,
  hasFinished,
  isRepeating,
  lookAgain,
  printLastLines,
  startWatch,
  type AwaitedService,
  type ServiceWatch,
} from './service-watch.ts';
import { steadySecondsOf } from '../../push/watch-dynos.ts';
import { LONG_START_MS } from '../../../../../src/dynos/life/timeouts.ts';
import { confirmRelease, recovers } from '../../push/wait-for-release.ts';

const WAIT_MS = 15 * 60_000;

type Goal = 'up' | 'starting';

/** Waits for all dynos of the newest release. A dyno is `up` only after its health check has passed. */
export async function waitForApp(
  context: Context,
  app: string,
  goal: Goal = 'up',
  mayEnd = false,
): Promise<void> {
  await waitForAll(context, [{ app, mayEnd }], goal, 0);
}

/** Waits until all services have stayed up at the same time. Then waits for their releases' outcomes. */
export async function waitUntilSteady(context: Context, services: readonly AwaitedService[]): Promise<void> {
  for (const { release, state } of await waitForAll(context, services, 'up', steadySecondsOf(context)))
    if (release !== undefined && state === 'steady') await confirmRelease(context, release);
}

async function waitForAll(
  context: Context,
  services: readonly AwaitedService[],
  goal: Goal,
  seconds: number | undefined,
): Promise<readonly ServiceWatch[]> {
  const { screen, world } = context;
  const watches = new Map<string, ServiceWatch>();
  for (const service of services) watches.set(service.app, await startWatch(context, service, seconds));
  const waitMs = WAIT_MS + (seconds ?? 0) * 1_000;
  const late = (): readonly ServiceWatch[] => [...watches.values()].filter((each) => !hasReached(each, goal));
  const look = async (): Promise<void> => {
    for (const [app, before] of watches) {
      const watch = await lookAgain(context, before);
      watches.set(app, watch);
      if (!hasFinished(watch)) continue;
      await stopApp(context, app);
      watches.delete(app);
    }
    for (const watch of late()) await mustNotHaveFailed(context, watch);
  };
  // Each service has its own time limit. It spans all its turns, so services that crash in turn cannot prolong it.
  const deadlines = new Map<string, number>();
  try {
    await look();
    for (let [first] = late(); first !== undefined; [first] = late()) {
      const { app } = first;
      const deadline = deadlines.get(app) ?? performance.now() + waitMs;
      deadlines.set(app, deadline);
      let giveUpAt = Math.max(deadline, performance.now() + WAIT_MS);
      const limits = {
        everyMs: world.pollMs,
        withinMs: deadline + LONG_START_MS - performance.now(),
        lateMessage: `Timed out waiting for "${app}"`,
        hint: hintFor(app),
      };
      await screen.progress(
        `Waiting for ${screen.app(app)}`,
        (update) =>
          poll(async () => {
            await look();
            const watch = late().find((each) => each.app === app);
            const last = watches.get(app);
            if (watch === undefined)
              return last === undefined || isRepeating(last) ? 'exited with status 0' : goal;
            // Only a dyno that runs can be migrating its data.
            if (watch.dynos.some(({ state, unreachable }) => state === 'starting' && unreachable !== true))
              giveUpAt = performance.now() + waitMs;
            if (performance.now() > giveUpAt) throw new CliError(limits.lateMessage, { hint: limits.hint });
            update(await describeWait(context, watch), { isLogged: true });
            return null;
          }, limits),
        (state) => state,
      );
    }
  } catch (error) {
    // With a fallback, the log also holds the old dyno's lines.
    for (const watch of late())
      if (watch.dynos.length > 0 && watch.release?.fallback === undefined)
        await printLastLines(context, watch);
    throw error;
  }
  for (const { app } of watches.values().filter(isRepeating))
    screen.warn(`${app} exits with status 0, and Kith keeps restarting it. To run it once, set x-kith.once`);
  for (const { app } of services)
    if (!watches.has(app))
      screen.note(`${screen.app(app)} has finished, so it stays stopped until the next run`);
  return [...watches.values()];
}

function hasReached(watch: ServiceWatch, goal: Goal): boolean {
  if (isRepeating(watch) || watch.state === 'steady') return true;
  return goal === 'starting' && areAll(watch, ({ state }) => state !== 'crashed');
}

async function mustNotHaveFailed(context: Context, { app, release, crashed }: ServiceWatch): Promise<void> {
  if (crashed === undefined || (await recovers(context, release))) return;
  throw new CliError(`${app}: ${describeCrash(crashed)}`, {
    hint: hasEnded(crashed)
      ? 'For a task that ends, set x-kith.once'
      : [hintFor(app), ...(crashed.hint === undefined ? [] : [crashed.hint])].join('\n'),
  });
}

function hintFor(app: string): string {
  return `See \`kith ps -a ${app}\` and \`kith logs -a ${app}\`, then repeat the command`;
}

/** @param pausesJobs the user asked for the stop, which is not just a step of a change */
export async function stopApp(
  { api, world }: Context,
  app: string,
  pausesJobs = false,
): Promise<readonly FormationResource[]> {
  const formation = await api.get(`/apps/${app}/formation`);
  const updates = scaleAtStop(formation);
  if (updates.length === 0 && !pausesJobs) return [];
  const stopped = pausesJobs
    ? await stopOrStart(api, app, 'stop', updates, formation)
    : await api.patch(`/apps/${app}/formation`, { updates });
  const look = async (): Promise<true | null> => {
    const dynos = await api.get(`/apps/${app}/dynos`);
    return dynos.some((dyno) => updates.some(({ type }) => type === dyno.type)) ? null : true;
  };
  await poll(look, {
    everyMs: world.pollMs,
    withinMs: WAIT_MS,
    lateMessage: `Timed out waiting for "${app}" to stop`,
  });
  return stopped;
}
