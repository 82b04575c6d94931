import type { AppId } from '../../../../src/ids.ts';
import { shareOf } from '../../../../src/network/routing/client-of.ts';
import { decide, NO_DYNOS } from '../../../../src/network/routing/decide.ts';
import { HOST } from '../../../../src/network/routing/http1/request-head.ts';
import { addsOnlyHsts } from '../../../../src/network/routing/request-policy.ts';
import { dynoPart } from '../../../../src/network/routing/simple/simple-log-line.ts';
import type { SimpleRequest } from '../../../../src/network/routing/simple/simple-request.ts';
import type { RouteApp, RouteTarget } from '../../../../src/network/routing/table.ts';
import { eventTime } from '../io/event-time.ts';
import type { Inbound } from './inbound.ts';
import type { Asker } from '../requests/loads.ts';
import type { RouterCore } from '../router-core.ts';
import { Shortcut, type Destination, type ShortcutOwner } from './shortcut.ts';
import { recycle, spareRequest } from './spare-requests.ts';

const destinations = new WeakMap<RouteTarget, Destination>();
/** The last valid Host header. A busy site repeats it, so it is checked only when it changes. */
let lastHost = 'localhost';

/** Starts a `Shortcut` for a client's input. Returns null, and changes nothing, if the input needs the full path. */
export function takeShortcut(
  core: RouterCore,
  owner: ShortcutOwner,
  inbound: Inbound,
  data: Buffer,
): Shortcut | null {
  const request = spareRequest();
  const app = request.read(data) ? appOf(core, request) : null;
  const shortcut = app === null ? null : start(core, owner, inbound, request, app);
  if (shortcut === null) recycle(request);
  return shortcut;
}

function appOf({ routes }: RouterCore, request: SimpleRequest): AppId | null {
  if (!request.hasHost(lastHost)) {
    const { host } = request;
    if (!HOST.test(host)) return null;
    lastHost = host;
  }
  return routes.appAt(lastHost);
}

function start(
  core: RouterCore,
  owner: ShortcutOwner,
  inbound: Inbound,
  request: SimpleRequest,
  app: AppId,
): Shortcut | null {
  const { client, protocol } = owner.caller;
  const route = core.routes.table?.apps[app];
  if (route === undefined || !addsOnlyHsts(route, protocol === 'https')) return null;
  // A shortcut first looks at the clock after the default timeout.
  if ((route.policy?.timeoutMs ?? Infinity) < core.settings.firstByteMs) return null;
  if (core.routes.isPrivate(lastHost) && !core.origins.isHome(owner.caller.address)) return null;
  const asker = { app, client, isUpgrade: false };
  const target = chooseLocal(core, route, asker);
  if (target === null || core.keepalives.ofApp(route) === 'off') return null;
  if (request.hasModifiedSince && core.routes.table?.misleadingDates?.[target.dyno] !== undefined)
    return null;
  if (!core.routes.queues.of(target.dyno).isOpen(eventTime())) return null;
  const pool = core.pools.of(target.dyno);
  const link = pool.isSharing(eventTime()) ? pool.take() : null;
  if (link === null) return null;
  core.routes.draws.renew();
  return new Shortcut(core, owner, inbound, request, destinationOf(app, target), link, asker, route);
}

function destinationOf(app: AppId, target: RouteTarget): Destination {
  let found = destinations.get(target);
  if (found === undefined)
    destinations.set(target, (found = { app, target, dynoPart: dynoPart(target.name) }));
  return found;
}

/** Returns the dyno that `NearPlan` would try first, if it is local and speaks HTTP/1.1. */
function chooseLocal({ routes, settings }: RouterCore, route: RouteApp, asker: Asker): RouteTarget | null {
  if (routes.loads.ofApp(route.app) >= shareOf(settings.clientConnectionsMax)) return null;
  const progress = {
    attempts: 0,
    attemptsMax: settings.attemptsMax,
    avoid: NO_DYNOS,
    lastCode: null,
    ofClient: routes.loads.ofClient(asker),
    isOverdue: false,
    policy: null,
  };
  const decision = decide(route, routes.view, progress, routes.draws.current);
  if (decision.tag !== 'try' || !decision.target.local) return null;
  return routes.table?.http2Dynos?.includes(decision.target.dyno) === true ? null : decision.target;
}
