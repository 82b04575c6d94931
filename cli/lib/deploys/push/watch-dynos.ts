import { randomUUID } from 'node:crypto';
import type { AppPath } from '../../../../src/api/client.ts';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import type { SteadinessResource } from '../../../../src/api/deploys/steadiness.ts';
import { orAbsent } from '../../api/or-absent.ts';
import type { Context } from '../../line/context.ts';

/** Takes the next look at the dynos of the awaited release. */
export type DynoWatch = (release: ReleaseResource | undefined) => Promise<SteadinessResource>;

type Wish = {
  readonly type?: string | undefined;
  /** How long the dynos must stay up. By default, the agent decides. */
  readonly seconds: number | undefined;
};

const NO_RELEASE: SteadinessResource = { state: 'steady', wanted: 0, ready: 0, is_settled: true, dynos: [] };

/** Asks the agent whether an app is steady. */
export function watchDynos({ api }: Context, path: AppPath, { type, seconds }: Wish): DynoWatch {
  const query = new URLSearchParams({ wait: randomUUID(), ...(type !== undefined && { type }) });
  if (seconds !== undefined) query.set('seconds', String(seconds));
  const ask: DynoWatch = async (release) => {
    const seen = api.get(`/kith${path}/releases/${release?.id ?? 'current'}/steadiness?${query.toString()}`);
    return release === undefined ? ((await orAbsent(seen)) ?? NO_RELEASE) : seen;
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
