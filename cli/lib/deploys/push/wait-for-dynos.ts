import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import type { FormationResource } from '../../../../src/api/dynos/formation.ts';
import { describeCrash } from '../../../../src/outcomes/judge/hopeless-dynos.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { poll } from '../../api/poll.ts';
import { newestReleases } from '../releases.ts';
import { parseDuration } from '../../../../src/lib/text/duration.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import {
  isServing,
  stepSteadiness,
  UNSEEN,
  type Steadiness,
  type SteadyGoal,
} from '../../../../src/outcomes/judge/steadiness.ts';
import { steadyMsOf, withUptimes } from './steady-time.ts';
import { isStuck } from '../../dynos/all-dynos.ts';
import { hasErrors } from '../../../../src/outcomes/records/has-errors.ts';
import { VERDICT_RELEASES } from '../../../../src/api/deploys/verdict.ts';
import { confirmRelease, mustStillRun, recovers } from './wait-for-release.ts';
import { unkeptLines } from '../../../../src/api/data/unkept.ts';
import { addDelay } from '../../../../src/lib/limits/start-delay.ts';

const HINT = 'Check `kith ps -a APP` and `kith logs -a APP` for the cause';

type WaitFlags = {
  readonly type?: string | undefined;
  readonly timeout?: string | undefined;
  readonly strict?: boolean;
};

/** Waits until every dyno runs the newest release and has stayed up. Throws with the reason if one cannot. */
export async function waitForDynos(
  context: Context,
  flags: WaitFlags = {},
): Promise<readonly DynoResource[]> {
  const { api, screen, world } = context;
  const seconds = parseDuration(flags.timeout ?? '10m');
  if (seconds === null) throw new UsageError(`Invalid duration "${flags.timeout}"`, 'Examples: 90s or 10m');
  const appPath = await context.appPath();
  const releases = await newestReleases(api, appPath, VERDICT_RELEASES);
  let newest =
    flags.strict === true || releases[0]?.undeployed === true ? releases[0] : releases.find(canRun);
  if (releases[0] !== undefined && releases[0] !== newest)
    screen.warn(`The release command of ${releases[0].label} failed, so that release does not run`);
  if (newest?.slug == null) screen.warn('This app has no code to run yet. See `kith builds -a APP`');
  const readFormation = (): Promise<readonly FormationResource[]> => api.get(`${appPath}/formation`);
  const declared = await readFormation();
  if (declared.length === 0 && newest?.status === 'succeeded' && newest.slug !== null) {
    screen.warn(
      `Nothing to run: ${newest.label} declares no process type. To run dynos, add a Procfile with "web: COMMAND" for a web server that listens on $PORT, or "worker: COMMAND" for another program`,
    );
  } else if (newest?.outcome?.state === 'idle')
    screen.warn(`${newest.outcome.reason}. See \`kith ps:scale -a APP\``);
  const label = canaryGoal(declared, flags.type) ?? newest?.label;
  const isWanted = ({ type }: { readonly type: string }): boolean =>
    flags.type === undefined || type === flags.type;
  const isStandby = ({ standby, release }: DynoResource): boolean =>
    standby === true && release.id !== newest?.id;
  const steadyMs = steadyMsOf(context);
  const watches = new Map<string, Steadiness>();
  const step = (goal: SteadyGoal, dynos: readonly DynoResource[]): Steadiness => {
    const isProven = (newest?.outcome?.state ?? 'live') === 'live' || hasErrors(newest?.outcome);
    const before = watches.get(goal.release) ?? (isProven ? withUptimes(dynos, world.now()) : UNSEEN);
    const next = stepSteadiness(before, dynos, goal, performance.now());
    watches.set(goal.release, next);
    return next;
  };
  let [delayedMs, lookedAt] = [0, performance.now()];
  const look = async (update: (text: string) => void): Promise<readonly DynoResource[] | null> => {
    newest = newest?.slug
      ? await mustStillRun(context, newest, flags.strict)
      : (await newestReleases(api, appPath, VERDICT_RELEASES)).find(canRun);
    if (flags.type === undefined) await mustHaveRoom(context, newest);
    const [formation, running] = await Promise.all([readFormation(), api.get(`${appPath}/dynos`)]);
    const mine = running.filter((dyno) => isWanted(dyno) && dyno.type !== 'run' && !isStandby(dyno));
    // A script that sets its own limit relies on it.
    if (flags.timeout === undefined) delayedMs = addDelay(delayedMs, mine, performance.now() - lookedAt);
    lookedAt = performance.now();
    const goals = goalsOf(formation, newest?.id ?? '', steadyMs).map((goal) => ({
      ...goal,
      formation: goal.formation.filter(isWanted),
    }));
    const steps = goals.map((goal) => step(goal, mine));
    const crashed = steps.find((each) => each.tag === 'failed')?.dyno;
    if (crashed !== undefined) {
      if (await recovers(context, newest)) return null;
      throw new CliError(describeCrash(crashed), {
        hint: `See why: kith logs --dyno ${crashed.name} -a APP`,
      });
    }
    const ready = mine.filter(
      ({ state, release, canary, outdated }) =>
        ['up', 'idle'].includes(state) && outdated !== true && release.id === goals[canary ? 1 : 0]?.release,
    );
    update(describeProgress(goals, ready, mine));
    // The rollout is not complete while old dynos are still stopping.
    const isDone = steps.every(({ tag }) => tag === 'steady') && mine.length === ready.length;
    return isDone && newest?.status !== 'pending' ? mine : null;
  };
  const deadline = performance.now() + seconds * 1_000;
  const steady = await screen.progress(
    `Waiting for every dyno of ${screen.app(await context.app())} to run ${label ?? 'its release'}`,
    (update) =>
      poll(() => look(update), {
        everyMs: world.pollMs,
        withinMs: seconds * 1_000,
        excusedMs: () => delayedMs,
        lateMessage: `Not every dyno runs ${label ?? 'the newest release'} after ${flags.timeout ?? '10m'}`,
        hint: HINT,
      }),
  );
  if (newest !== undefined && (flags.strict === true || isWanted({ type: 'web' })))
    await confirmRelease(context, newest, {
      isStrict: flags.strict,
      withinMs: deadline + delayedMs - performance.now(),
    });
  // Older agents cannot tell, and a missing warning must not fail a deploy.
  const unkept = await api.get(`/kith${await context.appPath('/unkept-data')}`).catch(() => []);
  for (const each of unkept) screen.warn(unkeptLines([each], 'after').join('\n'));
  return steady;
}

function canRun({ status }: ReleaseResource): boolean {
  return status !== 'failed';
}

/** The recorded failure may be older than a new host or a smaller formation, so this asks again. */
async function mustHaveRoom(context: Context, release: ReleaseResource | undefined): Promise<void> {
  if (release?.outcome?.cause !== 'unplaced') return;
  const [unplaced] = await context.api.get(`/kith${await context.appPath('/unplaced')}`);
  if (unplaced !== undefined && isStuck(unplaced))
    throw new CliError(`A dyno of ${release.label} is not running. ${unplaced.reason}`, { hint: HINT });
}

/** The goal of the ordinary dynos, followed by that of a canary. */
function goalsOf(
  formation: readonly FormationResource[],
  newest: string,
  steadyMs: number,
): readonly SteadyGoal[] {
  const canary = formation.find((entry) => entry.canary)?.canary;
  const main = { release: canary?.stable.id ?? newest, formation, steadyMs, isPatient: false };
  if (canary?.release == null) return [main];
  return [
    main,
    { ...main, release: canary.release.id, formation: [{ type: 'web', quantity: canary.quantity }] },
  ];
}

function describeProgress(
  goals: readonly SteadyGoal[],
  ready: readonly DynoResource[],
  all: readonly DynoResource[],
): string {
  const wanted = goals.flatMap(({ formation }) => formation).reduce((sum, { quantity }) => sum + quantity, 0);
  const failing = all.find((dyno) => dyno.check_problem !== undefined);
  return `${ready.filter(isServing).length} of ${wanted}${failing ? `, ${failing.name}: ${failing.check_problem}` : ''}`;
}

/** Only the canary's web dynos run its release. Null without a canary. */
function canaryGoal(formation: readonly FormationResource[], type = 'web'): string | null {
  const canary = formation.find((entry) => entry.canary)?.canary;
  if (canary === undefined) return null;
  const { stable, release, quantity } = canary;
  return release !== null && quantity > 0 && type === 'web'
    ? `${stable.label} or the canary ${release.label}`
    : stable.label;
}
