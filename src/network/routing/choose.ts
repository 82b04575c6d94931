import type { RouteTarget } from './table.ts';

/** Two random numbers in [0, 1). */
export type Draw = readonly [number, number];

/** Smaller differences come from the pages that were asked for, or from the way to another host. */
const SLOWER = { factor: 2, marginMs: 100 } as const;

/**
 * Picks two random targets and returns the one with fewer requests in flight. On a tie, it prefers one that
 * answers much sooner, and then a local one. This balances almost as well as comparing all targets,
 * and keeps routers from all picking the same dyno.
 * @see Mitzenmacher 2001, The Power of Two Choices
 */
export function chooseTarget(
  targets: readonly RouteTarget[],
  inFlight: (target: RouteTarget) => number,
  draw: Draw,
  recentMs: (target: RouteTarget) => number = () => 0,
): RouteTarget | null {
  const count = targets.length;
  const first = targets[Math.floor(draw[0] * count)];
  if (first === undefined || count === 1) return first ?? null;
  // Draw the second from the remaining targets.
  const at = Math.floor(draw[1] * (count - 1));
  const second = targets[at < targets.indexOf(first) ? at : at + 1] ?? first;
  const difference = inFlight(second) - inFlight(first);
  if (difference !== 0) return difference < 0 ? second : first;
  const firstMs = recentMs(first);
  const secondMs = recentMs(second);
  if (Math.max(firstMs, secondMs) > SLOWER.factor * Math.min(firstMs, secondMs) + SLOWER.marginMs)
    return secondMs < firstMs ? second : first;
  return second.local && !first.local ? second : first;
}

/** The targets in this router's place that have room, or all targets if there are none. Usually nothing is copied. */
export function preferNear(
  targets: readonly RouteTarget[],
  inFlight: (target: RouteTarget) => number,
  inFlightMax: number,
): readonly RouteTarget[] {
  if (!targets.some(isFar)) return targets;
  const near = targets.filter((target) => !isFar(target) && inFlight(target) < inFlightMax);
  return near.length > 0 ? near : targets;
}

function isFar(target: RouteTarget): boolean {
  return target.isFar === true;
}
