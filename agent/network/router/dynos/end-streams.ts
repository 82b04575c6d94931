import type { DynoId } from '../../../../src/ids.ts';
import type { RouterCore } from '../router-core.ts';

const LOOK_EVERY_MS = 100;
/** The time to drain plus the time to exit. */
const LOOK_FOR_MS = 60_000;
/** A server gets SIGTERM first, so that it can say goodbye in its own protocol. */
const GOODBYE_MS = 200;

/**
 * Ends a local dyno's streams and idle connections until it has none left (`src/network/routing/make-way.ts`). Other routers
 * reach the dyno through this one, so their streams end too.
 */
export function endStreams({ deadlines, routes, ports }: RouterCore, dyno: DynoId): void {
  let busyAt = performance.now();
  const endsAt = busyAt + LOOK_FOR_MS;
  const look = (): void => {
    const now = performance.now();
    if (routes.loads.isAt(dyno)) {
      busyAt = now;
      deadlines.each((item) => item.makeWay?.(dyno));
    } else if (now - busyAt >= GOODBYE_MS && ports.splices.endIdle(dyno) === 0) return;
    if (now < endsAt) setTimeout(look, LOOK_EVERY_MS).unref();
  };
  look();
}
