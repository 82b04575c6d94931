import type { RouterHandle } from '../../../src/interfaces/router.ts';
import { nextRoutes, type BuiltRoutes } from '../../../src/peer/routes/route-table.ts';
import { planShortcuts } from '../../../src/network/routing/ports/shortcuts.ts';
import { deltaBetween } from '../../../src/network/routing/table-delta.ts';
import type { RouteTable, SiteRoutes } from '../../../src/network/routing/table.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import { groupRoutes, localGroups } from '../../../src/peer/routes/group-routes.ts';
import { publishedRoutes } from '../../../src/peer/routes/published-routes.ts';
import { GroupKeeper } from '../../peer/group-keeper.ts';
import { coalesce } from '../../lib/waiting/timers.ts';
import { http2Dynos } from '../../peer/http2-dynos.ts';
import { namesWithoutDns, routerAddress } from '../../peer/router-for-dynos.ts';
import type { ForwardKeeper } from '../../network/published-ports/forward-keeper.ts';
import type { AgentContext } from '../context.ts';
import { wantedWebPorts } from './web-ports.ts';
import { urlPorts } from '../../../src/api/routing/web-url.ts';
import { openRoutes } from '../../../src/peer/routes/open-routes.ts';
import { fenceRoutes } from '../../../src/peer/routes/fence-routes.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { Sealed } from '../../../src/ledger/values.ts';

export type RouteFeed = {
  /** Resolves once the router follows the current state. */
  readonly routed: () => Promise<void>;
  /** Resolves once the router uses these routes. */
  readonly setSiteRoutes: (routes: SiteRoutes) => Promise<void>;
};

/** Gives the router a new table whenever a route changes. Most changes of state affect none. */
export function feedRoutes(
  { config, keys, loop, tasks, chores, closing }: AgentContext,
  router: RouterHandle,
  runtime: Runtime,
  routerHost: string,
  forwards: Pick<ForwardKeeper, 'follow' | 'settled' | 'withdrawn'>,
): RouteFeed {
  const { internalHost, dynoNetworks = [], groups: network } = runtime;
  const address = routerAddress(routerHost, internalHost);
  let settings = { domain: config.domain, internalHost, dynoNetworks, httpsPort: router.httpsPort };
  let version = 0;
  let built: BuiltRoutes | null = null;
  let last: RouteTable | null = null;
  let ofSites: SiteRoutes = {};
  let sentFrom: readonly unknown[] = [];
  let served = Promise.resolve();
  const refresh = coalesce(() => tasks.run('set routes', send));
  const keeper = network && new GroupKeeper({ network, loop, refresh, forwards, chores, closing });
  const naming = chores.keep({
    name: 'name apps in dynos',
    run: () => last !== null && address !== null && runtime.nameApps?.(namesWithoutDns(last), address),
  });
  const open = (addon: AddonId, name: string, sealed: Sealed): string => {
    try {
      return keys.open(addon, name, sealed);
    } catch (error) {
      // Without the data key, the dyno cannot start either.
      if (error instanceof PlatformError) return '';
      throw error;
    }
  };
  const send = async (): Promise<void> => {
    const httpsPort = urlPorts(loop.state.fold.view, router).https;
    if (httpsPort !== settings.httpsPort) [settings, built] = [{ ...settings, httpsPort }, null];
    const webPorts = wantedWebPorts(config, loop.state);
    built = nextRoutes(built, loop.state, 0, settings);
    const local = localGroups(loop.state, network?.dynos() ?? []);
    const groups = {
      ...groupRoutes(loop.state, built.index, local),
      ...openRoutes(loop.state, local, network),
    };
    const published = publishedRoutes(loop.state, built.index, network?.dynos() ?? null);
    const table = {
      ...built.table,
      ...groups,
      ...published,
      ...fenceRoutes(loop.state.fold.view, network?.dynos() ?? [], open),
      ...ofSites,
      webPorts,
      ...(config.home != null && { home: config.home }),
      ...(config.guessesHome === true && { guessesHome: true }),
      http2Dynos: http2Dynos(loop.state, keys),
    };
    const isSame = last?.apps === table.apps && deltaBetween(last, table).length === 0;
    const hasSameNames = last?.names === table.names && last.suffixes.join() === table.suffixes.join();
    last = table;
    if (!hasSameNames) naming.wake();
    sentFrom = loop.state.routesFrom;
    forwards.follow(table, planShortcuts(table, loop.state.fold.view, loop.state.dynos));
    try {
      if (!isSame) served = router.setTable({ ...table, version: ++version });
      await served;
      keeper?.onTable(table);
    } catch (error) {
      // A stopping agent closes its router before its loop, so this is not an error.
      if (!loop.state.stopping) throw error;
    }
  };
  loop.perform('routes', refresh);
  router.onWebPorts(() => {
    if (built !== null) refresh();
  });
  if (keeper !== undefined) {
    network?.watch(keeper);
    router.onPorts((report) => keeper.onPorts(report));
  }
  return {
    routed: () => (built === null || sentFrom === loop.state.routesFrom ? served : send()),
    setSiteRoutes: async (routes) => {
      ofSites = routes;
      if (built !== null) await send();
    },
  };
}
