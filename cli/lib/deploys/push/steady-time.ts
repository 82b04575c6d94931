import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { UNSEEN, type Steadiness } from '../../../../src/outcomes/judge/steadiness.ts';
import { STEADY_MS } from '../../../../src/outcomes/limits.ts';
import type { Context } from '../../line/context.ts';

/** How long dynos must stay up before a command reports success. */
export function steadyMsOf({ world, screen }: Context): number {
  const seconds = world.env['KITH_STEADY_SECONDS'] ?? '';
  if (/^\d+$/.test(seconds)) return Number(seconds) * 1_000;
  if (seconds !== '') screen.warn(`Ignored KITH_STEADY_SECONDS: expected a whole number, got "${seconds}"`);
  return STEADY_MS;
}

/** Starts a watch that counts the time for which dynos have already been up. That trusts their hosts' clocks. */
export function withUptimes(dynos: readonly DynoResource[], wallMs: number): Steadiness {
  const ageMs = ({ updated_at: at }: DynoResource): number => Math.max(0, wallMs - Date.parse(at));
  const up = dynos.filter(({ state }) => state === 'up');
  return { ...UNSEEN, upSince: new Map(up.map((dyno) => [dyno.id, performance.now() - ageMs(dyno)])) };
}
