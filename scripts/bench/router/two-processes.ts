import { sumOf } from '../../../src/metrics/request-counts.ts';
import { costRatio } from './slices.ts';
import type { Stage } from './stage.ts';

/** CPU time per request of a router with two processes, as a ratio to a baseline. */
export type DoubleCost = {
  /** Against one process. One of the two serves, so it has the core to itself. The time of both counts. */
  readonly apart: number;
  /** Against one process. Both serve at once, and compete for one core and its caches. */
  readonly together: number;
  /** Against two separate routers, which compete in the same way. */
  readonly overSeparate: number;
  /** Like `together`, for the bare relay. */
  readonly floor: number;
};

export async function doubleCostOf(
  { single, twin, double, floor, floorPair }: Stage,
  ms: number,
): Promise<DoubleCost> {
  const halves = double.pids.map((idle) => ({ ...double, idle }));
  // These routers have been idle for minutes, and V8 drops the code that it has not run lately.
  await costRatio(halves, [single, twin], ms);
  await costRatio(floorPair, [floor, floor], ms / 2);
  const aparts: number[] = [];
  for (const half of halves) aparts.push(await costRatio([half], [twin], ms));
  return {
    apart: sumOf(aparts) / aparts.length,
    together: await costRatio(halves, [twin, twin], ms),
    overSeparate: await costRatio(halves, [single, twin], ms),
    floor: await costRatio(floorPair, [floor, floor], ms),
  };
}
