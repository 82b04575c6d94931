import type { AppId, DynoId } from '../../src/ids.ts';
import { shareOf } from '../../src/routing/client-of.ts';
import { decide } from '../../src/routing/decide.ts';
import { HOST } from '../../src/routing/request-head.ts';
import { dynoPart } from '../../src/routing/simple/simple-log-line.ts';
import { SimpleRequest } from '../../src/routing/simple/simple-request.ts';
import type { RouteApp, RouteTarget } from '../../src/routing/table.ts';
import { eventTime } from './event-time.ts';
import type { Inbound } from './inbound.ts';
import type { Asker } from './loads.ts';
import type { RouterCore } from './router-core.ts';
import { Shortcut, type Destination, type ShortcutOwner } from './shortcut.ts';

/** Each spare request holds 5 KiB. */
const SPARES_MAX = 256;
const NO_DYNOS: ReadonlySet<DynoId> = new Set();

/** Decides whether a client's input can take a `Shortcut`. If not, nothing has changed. */
export class Shortcuts {
  readonly #spares: SimpleRequest[] = [];
  readonly #destinations = new WeakMap<RouteTarget, Destination>();
  /** A busy site is asked for many times in a row. */
  #lastHost = 'localhost';

  take(core: RouterCore, owner: ShortcutOwner, inbound: Inbound, data: Buffer): Shortcut | null {
    const request = this.#spares.pop() ?? new SimpleRequest();
    const app = request.read(data) ? this.#appOf(core, request) : null;
    const shortcut = app === null ? null : this.#start(core, owner, inbound, request, app);
    if (shortcut === null) this.recycle(request);
    return shortcut;
  }

  recycle(request: SimpleRequest): void {
    if (this.#spares.length < SPARES_MAX) this.#spares.push(request);
  }

  #appOf({ routes }: RouterCore, request: SimpleRequest): AppId | null {
    if (!request.hasHost(this.#lastHost)) {
      const { host } = request;
      if (!HOST.test(host)) return null;
      this.#lastHost = host;
    }
    return routes.appAt(this.#lastHost);
  }

  #start(
    core: RouterCore,
    owner: ShortcutOwner,
    inbound: Inbound,
    request: SimpleRequest,
    app: AppId,
  ): Shortcut | null {
    const { client, protocol } = owner.caller;
    const route = core.routes.table?.apps[app];
    if (route === undefined || !addsOnlyHsts(route, protocol === 'https')) return null;
    const asker = { app, client, isUpgrade: false };
    const target = chooseLocal(core, route, asker);
    if (target === null) return null;
    const pool = core.pools.of(target.dyno);
    const link = pool.isSharing(eventTime()) ? pool.take() : null;
    if (link === null) return null;
    core.routes.draws.renew();
    return new Shortcut(
      core,
      owner,
      inbound,
      request,
      this.#destination(app, target),
      link,
      asker,
      route.policy,
    );
  }

  #destination(app: AppId, target: RouteTarget): Destination {
    let found = this.#destinations.get(target);
    if (found === undefined) {
      found = { app, target, dynoPart: dynoPart(target.name) };
      this.#destinations.set(target, found);
    }
    return found;
  }
}

function addsOnlyHsts({ policy, up }: RouteApp, isSecure: boolean): boolean {
  if (policy === undefined) return true;
  // The dynos of an ended canary stay up for a while, with a share of 0.
  const prefersDynos = policy.hasAffinity || up.some(({ canary }) => canary);
  return !prefersDynos && (isSecure || policy.redirect === null);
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
