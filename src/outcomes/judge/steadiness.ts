import type { DynoResource } from '../../api/dynos/dyno.ts';
import { checkFailure, hopelessDynos, isReplaced } from './hopeless-dynos.ts';
import { countCrashes, NO_CRASHES, withEarlierCrashes, type CrashCount } from './crash-count.ts';
import { CRASHES_FINAL, DOUBT_FACTOR, PATIENT_MS } from '../limits.ts';

export type SteadyGoal = {
  /** The API's id of the release. */
  readonly release: string;
  readonly formation: readonly { readonly type: string; readonly quantity: number }[];
  readonly steadyMs: number;
  /** Allows a minute of crashes, in which other services of a project may start. */
  readonly isPatient: boolean;
};

/** When each dyno was first seen up, by its id. The observer's clock counts, because a host's may differ. */
export type UpSince = ReadonlyMap<string, number>;

/** `up` means that all dynos are up, but not yet for long enough. */
export type Steadiness = { readonly upSince: UpSince; readonly crashes: CrashCount } & (
  | { readonly tag: 'starting' | 'up' | 'steady' }
  | { readonly tag: 'failed'; readonly dyno: DynoResource }
);

export const UNSEEN: Steadiness = { tag: 'starting', upSince: new Map(), crashes: NO_CRASHES };

/**
 * Decides whether a release is up and stays up. A restarted dyno has a new id, so no crash hides between two looks.
 * @param dynos all of the app's dynos
 */
export function stepSteadiness(
  before: Steadiness,
  dynos: readonly DynoResource[],
  goal: SteadyGoal,
  now: number,
): Steadiness {
  const own = dynosOfGoal(dynos, goal);
  const up = own.filter((dyno) => isServing(dyno) && !isReplaced(dyno, own));
  // Time without visitors proves nothing.
  const upSince = new Map(
    up.filter(({ standby }) => standby !== true).map(({ id }) => [id, before.upSince.get(id) ?? now]),
  );
  const seen = { upSince, crashes: countCrashes(before.crashes, own, now) };
  const hasStayed = ({ id, state, crashes, check_problem: problem }: DynoResource): boolean =>
    state === 'idle' ||
    (problem === undefined &&
      now - (upSince.get(id) ?? Infinity) >= goal.steadyMs * (crashes > 0 ? DOUBT_FACTOR : 1));
  if (fillsGoal(up, goal)) return { ...seen, tag: fillsGoal(up.filter(hasStayed), goal) ? 'steady' : 'up' };
  // A move to another host skips the back-off, so those crashes add up within seconds.
  const isEarly = goal.isPatient && now - (seen.crashes.firstAt ?? now) < PATIENT_MS;
  const counted = isEarly ? own : withEarlierCrashes(seen.crashes, own);
  const [dyno] = (goal.isPatient ? failedDynos : hopelessDynos)(counted, goal.release);
  return dyno === undefined ? { ...seen, tag: 'starting' } : { ...seen, tag: 'failed', dyno };
}

export function isServing({ state, unreachable, role, closed }: DynoResource): boolean {
  return ['up', 'idle'].includes(state) && unreachable !== true && role !== 'follower' && closed !== true;
}

/** The dynos of a release that are not worth waiting for, one per name. */
export function failedDynos(dynos: readonly DynoResource[], release: string): readonly DynoResource[] {
  return hopelessDynos(dynos, release).filter(
    (dyno) => (dyno.crashes ?? 0) >= CRASHES_FINAL.inProject || checkFailure(dyno) !== null,
  );
}

export function dynosOfGoal(dynos: readonly DynoResource[], goal: SteadyGoal): readonly DynoResource[] {
  return dynos.filter(
    ({ release, state, outdated, one_off }) =>
      release.id === goal.release && state !== 'stopping' && outdated !== true && one_off !== true,
  );
}

/** Whether there are enough dynos of each process type. Two with the same name count as one. */
export function fillsGoal(dynos: readonly DynoResource[], { formation }: SteadyGoal): boolean {
  return formation.every(
    ({ type, quantity }) =>
      new Set(dynos.filter((dyno) => dyno.type === type).map(({ name }) => name)).size >= quantity,
  );
}
