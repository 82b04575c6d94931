import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import type { FormationResource } from '../../../../src/api/dynos/formation.ts';
import { describeCrash } from '../../../../src/outcomes/judge/hopeless-dynos.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { poll } from '../../api/poll.ts';
import { newestReleases } from '../releases.ts';
import { parseDuration } from '../../../../src/lib/text/duration.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import { steadySecondsOf, watchDynos } from './watch-dynos.ts';
import { isStuck } from '../../dynos/all-dynos.ts';
import { VERDICT_RELEASES } from '../../../../src/api/deploys/verdict.ts';
import { confirmRelease, mustStillRun, recovers } from './wait-for-release.ts';
import { unkeptLines } from '../../../../src/api/data/unkept.ts';
import { addDelay } from '../../../../src/lib/limits/start-delay.ts';
import { warnOfEndedData } from '../../data/ended-data.ts';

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
  const declared = await api.get(`${appPath}/formation`);
  if (declared.length === 0 && newest?.status === 'succeeded' && newest.slug !== null) {
    screen.warn(
      `Nothing to run: ${newest.label} declares no process type. To run dynos, add a Procfile with "web: COMMAND" for a web server that listens on $PORT, or "worker: COMMAND" for another program`,
    );
  } else if (newest?.outcome?.state === 'idle')
    screen.warn(`${newest.outcome.reason}. See \`kith ps:scale -a APP\``);
  const label = canaryGoal(declared, flags.type) ?? newest?.label;
  const watch = watchDynos(context, appPath, {
    type: flags.type,
    seconds: steadySecondsOf(context),
  });
  let [delayedMs, lookedAt] = [0, performance.now()];
  const told = new Set<string>();
  const look = async (update: (text: string) => void): Promise<readonly DynoResource[] | null> => {
    newest = newest?.slug
      ? await mustStillRun(context, newest, flags.strict)
      : (await newestReleases(api, appPath, VERDICT_RELEASES)).find(canRun);
    if (flags.type === undefined) await mustHaveRoom(context, newest);
    const { state, crashed, ready, wanted, dynos, is_settled: isSettled } = await watch(newest);
    // A script that sets its own limit relies on it.
    if (flags.timeout === undefined) delayedMs = addDelay(delayedMs, dynos, performance.now() - lookedAt);
    lookedAt = performance.now();
    if (crashed !== undefined) {
      if (await recovers(context, newest)) return null;
      throw new CliError(describeCrash(crashed), {
        hint: [
          `See why: kith logs --dyno ${crashed.name} -a APP`,
          ...(crashed.hint === undefined ? [] : [crashed.hint]),
        ].join('\n'),
      });
    }
    const hint = dynos.find((dyno) => dyno.hint !== undefined)?.hint;
    if (hint !== undefined && !told.has(hint)) {
      told.add(hint);
      // The empty line ends the line of progress.
      for (const line of ['', hint]) screen.note(line);
    }
    const failing = dynos.find((dyno) => dyno.check_problem !== undefined);
    update(`${ready} of ${wanted}${failing ? `, ${failing.name}: ${failing.check_problem}` : ''}`);
    return state === 'steady' && isSettled && newest?.status !== 'pending' ? dynos : null;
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
  if (newest !== undefined && (flags.strict === true || (flags.type ?? 'web') === 'web'))
    await confirmRelease(context, newest, {
      isStrict: flags.strict,
      withinMs: deadline + delayedMs - performance.now(),
    });
  // A missing warning must not fail a deploy.
  const unkept = await api.get(`/kith${await context.appPath('/unkept-data')}`).catch(() => []);
  const lines = unkeptLines(unkept, await warnOfEndedData(context));
  if (lines.length > 0) screen.warn(lines.join('\n'));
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

/** Only the canary's web dynos run its release. Null without a canary. */
function canaryGoal(formation: readonly FormationResource[], type = 'web'): string | null {
  const canary = formation.find((entry) => entry.canary)?.canary;
  if (canary === undefined) return null;
  const { stable, release, quantity } = canary;
  return release !== null && quantity > 0 && type === 'web'
    ? `${stable.label} or the canary ${release.label}`
    : stable.label;
}
