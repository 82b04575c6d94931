import { NEVER_PASSED } from '../ledger/health-checks/start-limit.ts';
import type { DynoResource } from './dyno.ts';
import { hopelessDynos, isReplaced } from './launch.ts';

/** A program that rejects its settings or its data usually exits within this time. */
export const STEADY_MS = 10_000;
/** A dyno that has crashed before must stay up this many times as long. */
const DOUBT_FACTOR = 3;
/** About a minute of restarts. Many programs exit until their database has set itself up. */
const CRASHES_MAX = 8;

export type SteadyGoal = {
  /** The API's id of the release. */
  readonly release: string;
  readonly formation: readonly { readonly type: string; readonly quantity: number }[];
  readonly steadyMs: number;
};

/** When each dyno was first seen up, by its id. The observer's clock counts, because a host's may differ. */
export type UpSince = ReadonlyMap<string, number>;

/** `up` means that all dynos are up, but not yet for long enough. */
export type Steadiness = { readonly upSince: UpSince } & (
  | { readonly tag: 'starting' | 'up' | 'steady' }
  | { readonly tag: 'failed'; readonly dyno: DynoResource }
);

/**
 * Decides whether a release is up and stays up. A restarted dyno has a new id, so no crash hides between two looks.
 * @param before `upSince` of the previous look
 * @param dynos all of the app's dynos
 */
export function stepSteadiness(
  before: UpSince,
  dynos: readonly DynoResource[],
  goal: SteadyGoal,
  now: number,
): Steadiness {
  const own = dynosOfGoal(dynos, goal);
  const up = own.filter(
    (dyno) => ['up', 'idle'].includes(dyno.state) && dyno.unreachable !== true && !isReplaced(dyno, own),
  );
  const upSince = new Map(up.map(({ id }) => [id, before.get(id) ?? now]));
  const hasStayed = ({ id, state, crashes = 0 }: DynoResource): boolean =>
    state === 'idle' || now - (upSince.get(id) ?? now) >= goal.steadyMs * (crashes > 0 ? DOUBT_FACTOR : 1);
  if (fillsGoal(up, goal)) return { tag: fillsGoal(up.filter(hasStayed), goal) ? 'steady' : 'up', upSince };
  const [dyno] = failedDynos(own, goal.release);
  return dyno === undefined ? { tag: 'starting', upSince } : { tag: 'failed', dyno, upSince };
}

/** The dynos of a release that are not worth waiting for, one per name. */
export function failedDynos(dynos: readonly DynoResource[], release: string): readonly DynoResource[] {
  return hopelessDynos(dynos, release).filter(
    ({ crashes = 0, last_end: end }) => crashes >= CRASHES_MAX || end?.startsWith(NEVER_PASSED) === true,
  );
}

export function dynosOfGoal(dynos: readonly DynoResource[], goal: SteadyGoal): readonly DynoResource[] {
  return dynos.filter(({ release, state }) => release.id === goal.release && state !== 'stopping');
}

/** Whether there are enough dynos of each process type. Two with the same name count as one. */
export function fillsGoal(dynos: readonly DynoResource[], { formation }: SteadyGoal): boolean {
  return formation.every(
    ({ type, quantity }) =>
      new Set(dynos.filter((dyno) => dyno.type === type).map(({ name }) => name)).size >= quantity,
  );
}
