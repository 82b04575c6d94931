import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import type { Failure } from './failures.ts';
import type { RouterCore } from '../router-core.ts';

/**
 * Updates routing after a failed attempt: temporarily avoids the dyno or peer, and reports suspect dynos to the agent.
 * @param isReused the connection came from the pool and may have died long ago, so losing it says nothing about the
 * peer
 */
export function learn(
  { routes, settings, links, suspect }: RouterCore,
  target: RouteTarget,
  failure: Failure,
  isReused: boolean,
): void {
  const { dyno, peer } = target;
  switch (failure) {
    case 'refused':
    case 'timeout':
      routes.eject(dyno, settings.ejectMs);
      return suspect(dyno, peer);
    case 'shortage':
      return routes.eject(dyno, settings.shortageMs);
    case 'no-such-dyno':
      return routes.eject(dyno, settings.ejectMs);
    case 'peer-refused':
    case 'peer-timeout':
    case 'peer-stranger':
      links.avoid(target);
      return suspect(dyno, peer);
    case 'peer-lost':
      links.dropIdle(peer);
      if (!isReused) links.avoid(target);
      return;
    case 'peer-silent':
    case 'peer-missed':
    case 'closed':
    case 'interrupted':
    case 'malformed':
    case 'oversized':
  }
}
