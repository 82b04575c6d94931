/* Judges the dynos of a release after its launch. */
import { failedDynos } from '../../outcomes/judge/steadiness.ts';
import type { DynoResource } from '../../api/dynos/dyno.ts';
import {
  countCrashes,
  NO_CRASHES,
  withEarlierCrashes,
  type CrashCount,
} from '../../outcomes/judge/crash-count.ts';
import { crashFailure, hopelessDynos } from '../../outcomes/judge/hopeless-dynos.ts';
import { SITE_TRIAL_MS } from '../../outcomes/limits.ts';

/** A dyno restarts within a second, so its crash must stay visible for several reports. */
const RECENT_MS = 20_000;

/** One host's watch, by its monotonic clock. A host that takes over starts again. */
export type Trial = {
  readonly calmSince: number;
  readonly crashes: CrashCount;
  readonly failure: string | null;
  readonly isOver: boolean;
};

/**
 * Adds up the crashes on all hosts. Each crash starts the trial again, so that slow ones add up too.
 * @param isPatient see `SteadyGoal`
 */
export function stepTrial(
  before: Trial | null,
  all: readonly DynoResource[],
  isPatient: boolean,
  now: number,
): Trial {
  // The release's judge has accepted that these end with status 0.
  const dynos = all.filter(({ ended }) => ended !== true);
  const crashes = countCrashes(before?.crashes ?? NO_CRASHES, dynos, now);
  const calmSince = before === null || totalOf(crashes) > totalOf(before.crashes) ? now : before.calmSince;
  const [dyno] = (isPatient ? failedDynos : hopelessDynos)(
    withEarlierCrashes(crashes, dynos),
    dynos[0]?.release.id ?? '',
  );
  return {
    calmSince,
    crashes,
    failure: dyno === undefined ? null : crashFailure(dyno).reason,
    isOver: now - calmSince >= SITE_TRIAL_MS,
  };
}

/** Even one crash is reported, because it makes the office wait again before the next wave. */
export function recentCrash(dynos: readonly DynoResource[], wall: number): string | null {
  const dyno = dynos.find(
    ({ crashes, state, ended, updated_at: at }) =>
      crashes > 0 && ended !== true && (state !== 'up' || Math.abs(wall - Date.parse(at)) < RECENT_MS),
  );
  return dyno === undefined ? null : `${dyno.name} has crashed`;
}

function totalOf({ seen, earlier }: CrashCount): number {
  return [...seen.map(({ crashes }) => crashes), ...earlier.values()].reduce((sum, each) => sum + each, 0);
}
