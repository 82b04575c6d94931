import type { App } from '../../ledger/apps/app-types.ts';
import { routingRules } from '../../ledger/traffic/routing-rules.ts';
import { hstsValue } from '../../network/routing/hsts-value.ts';
import type { RouteApp, RouteTarget } from '../../network/routing/table.ts';

/** The app's rules for the router. The dynos of an ended canary still need one, to keep requests away until they stop. */
export function routePolicy(
  { canary, redirect, hsts, features, routing }: App,
  up: readonly RouteTarget[],
  httpsPort: number | null,
): Pick<RouteApp, 'policy'> {
  const hasAffinity = features.has('http-session-affinity');
  const hasRule = hasAffinity || redirect !== null || hsts !== null || routing.size > 0;
  if (!hasRule && !up.some((target) => target.canary)) return {};
  return {
    policy: {
      canaryPercent: canary?.release ? canary.percent : 0,
      hasAffinity,
      redirect: redirect === null ? null : { chosen: redirect.port, https: httpsPort },
      hsts: hsts === null ? null : hstsValue(hsts),
      ...routingRules(routing),
    },
  };
}
