import type { DynoResource } from '../../../../../src/api/dynos/dyno.ts';
import {
  dynosOfGoal,
  fillsGoal,
  stepSteadiness,
  type Steadiness,
  type SteadyGoal,
} from '../../../../../src/outcomes/judge/steadiness.ts';
import { plainLine } from '../../../../../src/lib/text/plain-text.ts';
import type { Context } from '../../../line/context.ts';
import { newestReleases } from '../../releases.ts';
import { streamLog } from '../../../dynos/run/log-stream.ts';
import { withUptimes } from '../../push/steady-time.ts';
import { mustStillRun } from '../../push/wait-for-release.ts';
import type { ReleaseResource } from '../../../../../src/api/deploys/release.ts';

export const SUCCESS = 'exited with status 0';
const LOG_LINES = 20;
const LINE_CHARS_MAX = 500;

export type AwaitedService = {
  readonly app: string;
  /** Stops the app if its dynos exit with status 0, instead of letting them restart. */
  readonly mayEnd: boolean;
  /** This run has not touched the app, so the time that its dynos have already been up counts. */
  readonly isUnchanged?: boolean;
};

/** The latest look at the dynos of a service's newest release. */
export type ServiceWatch = AwaitedService & {
  readonly release?: ReleaseResource | undefined;
  readonly goal: SteadyGoal;
  readonly dynos: readonly DynoResource[];
  readonly steadiness: Steadiness;
  readonly hasBeenUp: boolean;
};

export async function startWatch(
  { api, world }: Context,
  service: AwaitedService,
  steadyMs: number,
): Promise<ServiceWatch> {
  const path = `/apps/${service.app}` as const;
  const [release] = await newestReleases(api, path, 1);
  const formation = await api.get(`${path}/formation`);
  const dynos = service.isUnchanged === true ? await api.get(`${path}/dynos`) : [];
  const goal = { release: release?.id ?? '', formation, steadyMs, isPatient: true };
  return {
    ...service,
    release,
    goal,
    dynos: [],
    hasBeenUp: false,
    steadiness: withUptimes(dynos, world.now()),
  };
}

/** @throws CliError if the release's dynos will not run */
export async function lookAgain(context: Context, watch: ServiceWatch): Promise<ServiceWatch> {
  const { app, steadiness } = watch;
  // A stopped service has no dynos to wait for.
  const isStopped = fillsGoal([], watch.goal);
  const release = isStopped ? undefined : watch.release && (await mustStillRun(context, watch.release));
  const goal = { ...watch.goal, release: release?.id ?? '' };
  const dynos = dynosOfGoal(await context.api.get(`/apps/${app}/dynos`), goal);
  const next = stepSteadiness(steadiness, dynos, goal, performance.now());
  return {
    ...watch,
    release,
    goal,
    dynos,
    steadiness: next,
    hasBeenUp: watch.hasBeenUp || next.tag === 'up',
  };
}

export function hasFinished({ mayEnd, dynos, goal, steadiness }: ServiceWatch): boolean {
  const ended = dynos.filter(({ state, last_end: end }) => state === 'crashed' && end === SUCCESS);
  return mayEnd && steadiness.tag !== 'steady' && fillsGoal(ended, goal);
}

/** Some workers do their job, exit with status 0, and rely on `restart: always` for the next round. */
export function isRepeating({ mayEnd, hasBeenUp, dynos, goal, steadiness }: ServiceWatch): boolean {
  const ended = dynos.filter(({ type, last_end: end }) => type !== 'web' && end === SUCCESS);
  return !mayEnd && hasBeenUp && steadiness.tag !== 'steady' && fillsGoal(ended, goal);
}

export async function describeWait(
  { api }: Context,
  { app, dynos, steadiness }: ServiceWatch,
): Promise<string> {
  if (steadiness.tag === 'up') return 'checking that it stays up';
  const silent = dynos.find(({ unreachable }) => unreachable);
  if (silent !== undefined) return `"${silent.peer.name}" is not reachable`;
  const [unplaced] = await api.get(`/kith/apps/${app}/unplaced`);
  return (
    unplaced?.reason ??
    (dynos.map((dyno) => dyno.check_problem ?? dyno.last_end ?? dyno.state).join(', ') || 'starting')
  );
}

/** Prints the end of the dynos' log on stderr. */
export async function printLastLines({ api, screen }: Context, { app, dynos }: ServiceWatch): Promise<void> {
  const query = { lines: LOG_LINES, tail: false, dyno: dynos[0]?.type };
  // The failure of the service matters more than that of this request.
  const batches = await Array.fromAsync(streamLog(api, `/apps/${app}`, query, () => {})).catch(() => []);
  const lines = batches.flat().map((line) => plainLine(line, LINE_CHARS_MAX));
  if (lines.length > 0) screen.warn(`The last log lines of ${app}:`);
  for (const line of lines) screen.note(`    ${line}`);
}
