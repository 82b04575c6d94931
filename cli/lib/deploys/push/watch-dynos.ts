import { randomUUID } from 'node:crypto';
import type { AppPath } from '../../../../src/api/client.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import { lookAtSteadiness, type SteadinessResource } from '../../../../src/api/deploys/steadiness.ts';
import { STEADY_MS } from '../../../../src/outcomes/limits.ts';
import { orAbsent } from '../../api/or-absent.ts';
import type { Context } from '../../line/context.ts';

/** Takes the next look at the dynos of the awaited release. */
export type DynoWatch = (release: ReleaseResource | undefined) => Promise<SteadinessResource>;

type Wish = {
  readonly type?: string | undefined;
  /** How long the dynos must stay up. By default, the agent decides. */
  readonly seconds: number | undefined;
  /** Only for older agents. See `SteadyGoal`. */
  readonly isPatient: boolean;
};

/** Asks the agent whether an app is steady. For an older agent, applies the same rule here. */
export function watchDynos({ api, world }: Context, path: AppPath, wish: Wish): DynoWatch {
  const { type, seconds, isPatient } = wish;
  const query = new URLSearchParams({ wait: randomUUID(), ...(type !== undefined && { type }) });
  if (seconds !== undefined) query.set('seconds', String(seconds));
  const steadyMs = seconds === undefined ? STEADY_MS : seconds * 1_000;
  const own = new Map();
  const ask: DynoWatch = async (release) => {
    const said =
      release &&
      (await orAbsent(api.get(`/kith${path}/releases/${release.id}/steadiness?${query.toString()}`)));
    if (said) return said;
    const [formation, dynos] = await Promise.all([api.get(`${path}/formation`), api.get(`${path}/dynos`)]);
    const sight = { release, formation, dynos, type, steadyMs, isPatient, wallMs: world.now() };
    return lookAtSteadiness(own, sight, performance.now());
  };
  let wasPending = false;
  return async (release) => {
    const seen = await ask(release);
    const state = release?.outcome?.state;
    // A release that becomes live during the wait overrules the look at its dynos, until both agree.
    wasPending = state === 'pending' || (wasPending && seen.state !== 'steady');
    if (!wasPending || state !== 'live' || (seen.state === 'up' && seconds !== undefined)) return seen;
    const isAlone = seen.dynos.every((dyno) => dyno.release.id === release?.id);
    return { ...seen, state: 'steady', crashed: undefined, is_settled: seen.is_settled || isAlone };
  };
}

/** The shell may ask for another time than the agent's. */
export function steadySecondsOf({ world, screen }: Context): number | undefined {
  const seconds = world.env['KITH_STEADY_SECONDS'] ?? '';
  if (/^\d+$/.test(seconds)) return Number(seconds);
  if (seconds !== '') screen.warn(`Ignored KITH_STEADY_SECONDS: expected a whole number, got "${seconds}"`);
  return undefined;
}
