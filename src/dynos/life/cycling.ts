import { unitOf } from '../../prng.ts';
import type { DynoLife } from './types.ts';
import { runsAsInDocker } from './runs-as-in-docker.ts';

// A dyno is replaced after 24 hours plus up to 216 minutes, so that leaks and stale state cannot build up.
// https://devcenter.heroku.com/articles/dyno-restarts#automatic-dyno-restarts
export const CYCLE_MS = 24 * 3_600_000;
export const CYCLE_JITTER_MS = 216 * 60_000;
/** How long a dyno that is due waits to retry while another dyno of its app is being replaced. */
export const CYCLE_AGAIN_MS = 60_000;

/**
 * When the dyno is due for its daily replacement, in mono ms. Its id determines the jitter. Infinity if it is not up,
 * is already cycling, runs as in Docker, or must stop before its replacement starts: a database, for example,
 * should restart only on request.
 */
export function cycleAt({ dyno, slot, launchedAt, isCycling, state, checkExcuse }: DynoLife): number {
  if (state.tag !== 'up' || isCycling || slot.volumes.length > 0 || runsAsInDocker(slot)) return Infinity;
  // No successor would pass its health check.
  if (checkExcuse != null) return Infinity;
  if (slot.singleton === true || (slot.pin?.devices.length ?? 0) > 0) return Infinity;
  if (slot.hasFixedPort === true || slot.network !== undefined) return Infinity;
  return launchedAt.mono + CYCLE_MS + Math.floor(unitOf(`${dyno} cycles`) * CYCLE_JITTER_MS);
}
