import type { AppId, DynoId } from '../../../../src/ids.ts';
import { strayBytesLogLine, type Keepalive } from '../../../../src/network/routing/reuse.ts';
import type { RouteApp, RouteTable } from '../../../../src/network/routing/table.ts';
import type { LogWriter } from '../logs/log-writer.ts';
import { isAmong, type Routes } from '../routes.ts';

/**
 * Knows which requests may reuse connections to each local dyno. Stray bytes stop reuse for the app here at once. The
 * agent then stores that in the ledger, and from then on the route table decides.
 */
export class Keepalives {
  readonly #logs: Pick<LogWriter, 'write'>;
  readonly #tell: (app: AppId) => void;
  readonly #routes: Pick<Routes, 'table'>;
  /** Another router names only the dyno. Null for a dyno that is not up. */
  readonly #apps = new Map<DynoId, AppId | null>();
  /** Apps whose stop the route table does not show yet, with the dyno that caused it. */
  readonly #stopped = new Map<AppId, DynoId>();
  /** The apps that serve a path of an app with a login. Found when first needed. */
  #guardedPaths: ReadonlySet<AppId> | null = null;

  /** @param tell reports stray bytes to the agent, which may be away */
  constructor(routes: Pick<Routes, 'table'>, logs: Pick<LogWriter, 'write'>, tell: (app: AppId) => void) {
    this.#routes = routes;
    this.#logs = logs;
    this.#tell = tell;
  }

  ofApp(route: RouteApp): Keepalive {
    const { app, policy } = route;
    if (this.#stopped.size > 0 && this.#stopped.has(app)) return 'off';
    const wanted = policy?.keepalive ?? 'safe';
    // A server that ignores a request's body would run it as the next request, past the login.
    return wanted === 'all' && this.#isBehindLogin(route) ? 'safe' : wanted;
  }

  ofDyno(dyno: DynoId): Keepalive {
    const route = this.#routeOf(dyno);
    return route === undefined ? 'off' : this.ofApp(route);
  }

  hasLogin(dyno: DynoId): boolean {
    const route = this.#routeOf(dyno);
    return route !== undefined && this.#isBehindLogin(route);
  }

  onStrayBytes(dyno: DynoId): void {
    const route = this.#routeOf(dyno);
    if (route === undefined || this.ofApp(route) === 'off') return;
    this.#stopped.set(route.app, dyno);
    const name = route.up.find((target) => target.dyno === dyno)?.name ?? '';
    this.#logs.write(route.app, Date.now(), strayBytesLogLine(name));
    this.#tell(route.app);
  }

  /** An agent that returns sends a table first, so it hears of the stops that it has missed. */
  follow({ apps, localDynos }: Pick<RouteTable, 'apps' | 'localDynos'>): void {
    this.#guardedPaths = null;
    for (const [dyno, app] of this.#apps)
      if (app === null || !Object.hasOwn(localDynos, dyno)) this.#apps.delete(dyno);
    for (const [app, dyno] of this.#stopped) {
      const isStored = apps[app]?.policy?.keepalive === 'off';
      if (!isStored) this.#tell(app);
      if (isStored || !Object.hasOwn(localDynos, dyno)) this.#stopped.delete(app);
    }
  }

  #isBehindLogin({ app, policy }: RouteApp): boolean {
    if ((policy?.gate?.login ?? null) !== null) return true;
    this.#guardedPaths ??= new Set(
      Object.values(this.#routes.table?.apps ?? {}).flatMap((each) => {
        const { login = null, paths = [] } = each.policy?.gate ?? {};
        return login === null ? [] : paths.map((path) => path.app);
      }),
    );
    return this.#guardedPaths.has(app);
  }

  #routeOf(dyno: DynoId): RouteApp | undefined {
    const apps = this.#routes.table?.apps ?? {};
    let app = this.#apps.get(dyno);
    if (app === undefined) {
      app = Object.values(apps).find(({ up }) => isAmong(up, dyno))?.app ?? null;
      this.#apps.set(dyno, app);
    }
    return app === null ? undefined : apps[app];
  }
}
