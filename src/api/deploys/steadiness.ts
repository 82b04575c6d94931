/* Says whether an app's dynos are up and stay up. Unlike a release's outcome, it also covers restarts and settings. */
import {
  isServing,
  stepSteadiness,
  UNSEEN,
  type Steadiness,
  type SteadyGoal,
} from '../../outcomes/judge/steadiness.ts';
import { hasErrors } from '../../ledger/outcomes/has-errors.ts';
import type { Outcome } from '../../ledger/outcomes/outcome-types.ts';
import type { DynoResource } from '../dynos/dyno.ts';
import type { FormationResource } from '../dynos/formation.ts';

export type SteadinessResource = {
  /** `up` means that all dynos are up, but not yet for long enough. It is never `failed` while the outcome is pending. */
  readonly state: Steadiness['tag'];
  /** Present with `failed`: the dyno that keeps crashing. */
  readonly crashed?: DynoResource | undefined;
  readonly wanted: number;
  readonly ready: number;
  /** False while one of `dynos` has yet to start or to stop. */
  readonly is_settled: boolean;
  /** Also those that are being replaced, but not those of `kith run` or an older release's standby. */
  readonly dynos: readonly DynoResource[];
};

export type SteadySight = Pick<SteadyGoal, 'steadyMs' | 'isPatient'> & {
  readonly release: { readonly id: string; readonly outcome: Outcome | null };
  readonly formation: readonly Pick<FormationResource, 'type' | 'quantity' | 'canary'>[];
  readonly dynos: readonly DynoResource[];
  /** The only process type that counts. */
  readonly type: string | undefined;
  readonly wallMs: number;
};

/** What one wait has seen so far, by release. */
export type SteadyWatch = Map<string, Steadiness>;

/** Takes one look, and adds it to `watch`. */
export function lookAtSteadiness(watch: SteadyWatch, sight: SteadySight, now: number): SteadinessResource {
  const { release, type = null } = sight;
  const state = release.outcome?.state ?? 'live';
  const isWanted = (each: { readonly type: string }): boolean => type === null || each.type === type;
  const dynos = sight.dynos.filter(
    (dyno) =>
      isWanted(dyno) && dyno.type !== 'run' && (dyno.standby !== true || dyno.release.id === release.id),
  );
  // The judge has accepted that this release's workers end.
  const rests = (dyno: DynoResource): boolean => release.outcome?.state === 'live' && hasEnded(dyno);
  const counted = dynos.map((dyno) => (rests(dyno) ? { ...dyno, state: 'idle' } : dyno));
  const goals = goalsOf(sight).map((goal) => ({ ...goal, formation: goal.formation.filter(isWanted) }));
  const first = state === 'live' || hasErrors(release.outcome) ? withUptimes(sight, now) : UNSEEN;
  const steps = goals.map((goal) => {
    const next = stepSteadiness(watch.get(goal.release) ?? first, counted, goal, now);
    watch.set(goal.release, next);
    return next;
  });
  const crashed = state === 'pending' ? undefined : steps.find((each) => each.tag === 'failed')?.dyno;
  const ready = counted.filter(
    (dyno) =>
      ['up', 'idle'].includes(dyno.state) &&
      dyno.outdated !== true &&
      dyno.release.id === goals[dyno.canary ? 1 : 0]?.release,
  );
  const areAll = (...tags: readonly string[]): boolean => steps.every(({ tag }) => tags.includes(tag));
  return {
    state: crashed ? 'failed' : areAll('steady') ? 'steady' : areAll('up', 'steady') ? 'up' : 'starting',
    ...(crashed && { crashed }),
    wanted: goals.flatMap(({ formation }) => formation).reduce((sum, { quantity }) => sum + quantity, 0),
    ready: ready.filter(isServing).length,
    is_settled: ready.length === dynos.length,
    dynos,
  };
}

/** Whether a dyno that is not `web` last ended with status 0. */
export function hasEnded({ ended, state, outdated }: DynoResource): boolean {
  return ended === true && state !== 'stopping' && outdated !== true;
}

/** The goal of the ordinary dynos, followed by that of a canary. */
function goalsOf({ formation, release, steadyMs, isPatient }: SteadySight): readonly SteadyGoal[] {
  const canary = formation.find((entry) => entry.canary)?.canary;
  const main = { release: canary?.stable.id ?? release.id, formation, steadyMs, isPatient };
  if (canary?.release == null) return [main];
  return [
    main,
    { ...main, release: canary.release.id, formation: [{ type: 'web', quantity: canary.quantity }] },
  ];
}

/** Counts the time for which dynos have already been up. That trusts their hosts' clocks. */
function withUptimes({ dynos, wallMs }: SteadySight, now: number): Steadiness {
  const ageMs = ({ updated_at: at }: DynoResource): number => Math.max(0, wallMs - Date.parse(at));
  const up = dynos.filter(({ state }) => state === 'up');
  return { ...UNSEEN, upSince: new Map(up.map((dyno) => [dyno.id, now - ageMs(dyno)])) };
}
