import type { AppId, DynoId } from '../../../../src/ids.ts';
import { overlaps } from '../../../../src/ledger/published-ports/port-range.ts';
import type { PortView } from '../../../../src/network/routing/ports/decide-internal-port.ts';
import type { InternalPortRequest } from '../../../../src/network/routing/ports/internal-port-request.ts';
import {
  writePortKey,
  type PortKey,
  type PublishedKey,
} from '../../../../src/network/routing/ports/port-key.ts';
import type {
  InternalPortRoute,
  PublishedRoute,
  RouteTarget,
  ServiceRoute,
} from '../../../../src/network/routing/table.ts';
import { assertNever } from '../../../../src/step.ts';
import { Ejections } from '../dynos/ejections.ts';
import type { Reservation } from '../requests/reservation.ts';
import { PortSplices } from './port-splices.ts';
import { isAmong, type Routes } from '../routes.ts';
import { serviceRoute } from '../../../../src/network/routing/ports/open-services.ts';
import type { LoginRule } from '../../../../src/network/routing/ports/fences.ts';

/** Routing state for traffic that is not HTTP: the latest table and each dyno's connection count. */
export class PortRoutes {
  readonly splices = new PortSplices();
  readonly #routes: Routes;
  readonly #connections = new Map<DynoId, number>();
  /**
   * Separate from the router's ejections, because a dyno that is unreachable through its internal port may still serve
   * HTTP.
   */
  readonly #avoided = new Ejections<`${string} ${DynoId}`>();

  constructor(routes: Routes) {
    this.#routes = routes;
  }

  viewOf(key: PortKey): PortView {
    return {
      connections: ({ dyno }) => this.#connections.get(dyno) ?? 0,
      isEjected: (target) =>
        this.#routes.view.isEjected(target) || this.#avoided.has(`${writePortKey(key)} ${target.dyno}`),
    };
  }

  get(key: PortKey): InternalPortRoute | undefined {
    switch (key.tag) {
      case 'internal':
        return this.#routes.table?.ports[key.number];
      case 'service':
        return this.service(key);
      case 'published':
        return this.published(key);
      default:
        return assertNever(key);
    }
  }

  /** The route of one port of a range. */
  published({ protocol, number }: PublishedKey): PublishedRoute | undefined {
    const route = Object.values(this.#routes.table?.published ?? {}).find((range) =>
      overlaps(range, { protocol, first: number, count: 1 }),
    );
    if (route === undefined || route.first === number) return route;
    const offset = number - route.first;
    return {
      ...route,
      up: route.up.map((each) => (each.local ? { ...each, port: each.port + offset } : each)),
    };
  }

  service(key: PortKey): ServiceRoute | undefined {
    const services = this.#routes.table?.services ?? {};
    return key.tag === 'service' ? serviceRoute(services, key.name) : undefined;
  }

  /** Whether the client at this address may connect. The firewall stops only dynos, not the host's other programs. */
  admits(key: PortKey, client: string = ''): boolean {
    if (key.tag !== 'service') return true;
    const { groupAt, open } = this.#routes.table ?? {};
    const route = this.service(key);
    if (route === undefined) return false;
    return (
      groupAt?.[client] === route.group || open?.clients[client]?.neighbours.includes(route.app) === true
    );
  }

  /** Whether this client may connect to an internal port, or as which users. Only a copy's dynos have limits. */
  fenceAt(key: PortKey, client: string): LoginRule | 'open' | 'closed' {
    const fence = this.#routes.table?.fences?.[client];
    if (fence === undefined || key.tag !== 'internal') return 'open';
    if (Object.hasOwn(fence.addons, key.number)) return fence.addons[key.number] ?? 'open';
    return fence.apps.some((app) => app === this.get(key)?.app) ? 'open' : 'closed';
  }

  /**
   * Counts one connection to a dyno. It does not delay draining: database connections last for days, and the dyno
   * closes them cleanly on SIGTERM.
   */
  reservation({ dyno }: RouteTarget, key: PortKey): Reservation {
    this.#connections.set(dyno, (this.#connections.get(dyno) ?? 0) + 1);
    this.#routes.activity.lookSoon();
    return {
      isCurrent: () => isAmong(this.get(key)?.up, dyno),
      leave: () => {
        const left = (this.#connections.get(dyno) ?? 1) - 1;
        if (left > 0) this.#connections.set(dyno, left);
        else this.#connections.delete(dyno);
      },
    };
  }

  /** The apps with an open or waiting connection. */
  appsInUse(): ReadonlySet<AppId> {
    const { ports, services, published } = this.#routes.table ?? {};
    const used = Object.entries({ ...ports, ...services, ...published }).filter(
      ([key, { up }]) =>
        this.#routes.heldCount(`port ${key}`) > 0 || up.some(({ dyno }) => this.#connections.has(dyno)),
    );
    return new Set(used.map(([, { app }]) => app));
  }

  /** Sends this port's connections to other dynos for `ms`. */
  avoid({ key, dyno }: InternalPortRequest, ms: number): void {
    const text = writePortKey(key);
    this.#avoided.add(`${text} ${dyno}`, ms, () => this.#routes.wake(`port ${text}`));
  }

  /** Returns the requested dyno if it is local and up for this port, otherwise null. */
  localTarget({ key, dyno }: InternalPortRequest): RouteTarget | null {
    if (key.tag !== 'internal')
      return this.get(key)?.up.find((target) => target.local && target.dyno === dyno) ?? null;
    return isAmong(this.get(key)?.up, dyno) ? this.#routes.localTarget(dyno) : null;
  }
}
