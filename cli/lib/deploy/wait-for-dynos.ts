import type { DynoResource } from '../../../src/api/dyno.ts';
import type { FormationResource } from '../../../src/api/formation.ts';
import { describeCrash, hopelessDynos } from '../../../src/api/launch.ts';
import { CliError, UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { poll } from '../api/poll.ts';
import { newestReleases } from '../releases.ts';
import { parseDuration } from '../../../src/text/duration.ts';

type WaitFlags = { readonly type?: string | undefined; readonly timeout?: string | undefined };

/** Waits until every dyno runs the newest release. Throws with the reason if one cannot. */
export async function waitForDynos(
  context: Context,
  flags: WaitFlags = {},
): Promise<readonly DynoResource[]> {
  const { api, screen, world } = context;
  const seconds = parseDuration(flags.timeout ?? '10m');
  if (seconds === null) throw new UsageError(`Invalid duration "${flags.timeout}"`, 'Examples: 90s or 10m');
  const appPath = await context.appPath();
  // Skip failed releases, which never run.
  const newest = (await newestReleases(api, appPath, 10)).find(({ status }) => status !== 'failed');
  const readFormation = (): Promise<readonly FormationResource[]> => api.get(`${appPath}/formation`);
  const declared = await readFormation();
  if (declared.length === 0 && newest !== undefined && newest.slug !== null) {
    screen.warn(
      `Nothing to run: ${newest.label} declares no process type. To run dynos, add a Procfile with a line like "web: COMMAND"`,
    );
  }
  const goal = canaryGoal(declared, flags.type) ?? newest?.label;
  const isWanted = ({ type }: { readonly type: string }): boolean =>
    flags.type === undefined || type === flags.type;
  return await screen.progress(
    `Waiting for every dyno of ${screen.app(await context.app())} to run ${goal ?? 'its release'}`,
    (update) =>
      poll(
        async () => {
          const [formation, running] = await Promise.all([
            readFormation(),
            api.get<readonly DynoResource[]>(`${appPath}/dynos`),
          ]);
          const wanted = formation
            .filter(isWanted)
            .reduce((sum, entry) => sum + entry.quantity + (entry.canary?.quantity ?? 0), 0);
          const mine = running.filter((dyno) => isWanted(dyno) && dyno.type !== 'run');
          const canary = formation.find((entry) => entry.canary)?.canary;
          const wantedRelease = (dyno: DynoResource): string | undefined =>
            (dyno.canary ? canary?.release : (canary?.stable ?? newest))?.id;
          const ready = mine.filter(
            (dyno) =>
              (dyno.state === 'up' || dyno.state === 'idle') && dyno.release.id === wantedRelease(dyno),
          );
          const serving = ready.filter(({ role, closed }) => role !== 'follower' && closed !== true);
          const failing = mine.find((dyno) => dyno.check_problem !== undefined);
          update(
            `${serving.length} of ${wanted}${failing ? `, ${failing.name}: ${failing.check_problem}` : ''}`,
          );
          const [hopeless] = (canary ? [canary.release, canary.stable] : [newest]).flatMap((release) =>
            hopelessDynos(mine, release?.id ?? ''),
          );
          if (hopeless !== undefined) {
            const hint = `See why: kith logs --dyno ${hopeless.name} -a APP`;
            throw new CliError(describeCrash(hopeless), { hint });
          }
          // The rollout is not complete while old dynos are still stopping.
          return serving.length >= wanted && mine.length === ready.length ? mine : null;
        },
        {
          everyMs: world.pollMs,
          withinMs: seconds * 1_000,
          lateMessage: `Not every dyno runs ${goal ?? 'the newest release'} after ${flags.timeout ?? '10m'}`,
          hint: 'Check `kith ps -a APP` and `kith logs -a APP` for the cause',
        },
      ),
  );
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
