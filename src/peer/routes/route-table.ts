import { dequal } from 'dequal';
import type { AppId, ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { AcmeChallenge } from '../../ledger/domains/acm-types.ts';
import type { View } from '../../ledger/view.ts';
import { verdictOf } from '../../hosts/membership/membership.ts';
import { mayServeRedis } from '../../lib/databases/servers.ts';
import type { RouteApp, InternalPortRoute, RouteTable } from '../../network/routing/table.ts';
import { isOut } from '../membership-part.ts';
import { candidatesOf, changedApps, EMPTY_INDEX, nextIndex, type RouteIndex } from './route-index.ts';
import { comingTarget, isStarting, upTargets, type RouteCandidate } from './route-targets.ts';
import type { PeerState } from '../state.ts';
import { clusterDomain } from '../../ledger/https/cluster-domain.ts';
import { LOCAL_SUFFIX } from '../../lib/names/local-name.ts';
import { parsePlace } from '../../place.ts';
import { routerPlaces } from './reach.ts';
import { routePolicy } from './route-policy.ts';
import { ChunkedMap } from '../../lib/collections/chunked-map.ts';
import { toHosts } from '../../network/routing/hosts.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { gateFields } from './route-gate.ts';
import { hasOutdatedLogins } from '../../ledger/volumes/recovery.ts';
import { writerRoute } from './writer-route.ts';
import { dynoPortFields } from './route-dyno-ports.ts';
import { bufferingFields } from './buffered-dynos.ts';
import { compresses } from '../../ledger/traffic/routing-rules.ts';
import { dateFields } from './route-dates.ts';
import { withoutStandbys } from '../../outcomes/serving-dynos.ts';
import { residentsOf, rivalsOf } from '../leases/stop-orders.ts';
import { coupledApps, withInherited } from '../../ledger/pipelines/review-rules.ts';

const WEB = 'web' as ProcessType;

const appsWithChallenges = valuesWhere(
  ({ acm }: App) => acm.on && acm.domains.values().some(({ challenges }) => challenges.length > 0),
);

/** The route table's inputs from the peer's settings and runtime. */
export type RouteSettings = {
  /** Suffix under which every app is served besides `localhost`. */
  readonly domain: string | null;
  /** The address at which this peer's dynos reach internal ports; null if there is none. */
  readonly internalHost: string | null;
  /** The router's second port, to which it redirects. */
  readonly httpsPort?: number | null;
  /** The networks of this peer's containers. */
  readonly dynoNetworks?: readonly string[];
};

/** A route table with what it was built from. */
export type BuiltRoutes = {
  readonly table: RouteTable;
  readonly view: View;
  readonly isOut: boolean;
  readonly index: RouteIndex;
  readonly oneOffMounts: PeerState['oneOffMounts'];
};

/** Builds this peer's route table. Its only targets are the dynos that live peers announce. */
export function routeTable(state: PeerState, version: number, settings: RouteSettings): RouteTable {
  return nextRoutes(null, state, version, settings).table;
}

/**
 * Like `routeTable`, but builds only the routes of changed apps. All others keep their identity.
 * @param previous must have been built with the same settings
 */
export function nextRoutes(
  previous: BuiltRoutes | null,
  state: PeerState,
  version: number,
  settings: RouteSettings,
): BuiltRoutes {
  const { view } = state.fold;
  const { oneOffMounts } = state;
  const last = previous?.isOut === isOut(state) ? previous : null;
  const index = nextIndex(last?.index ?? EMPTY_INDEX, state);
  const hasLocalNames = view.settings.has('local-names');
  const apiPort = parsePlace(state.identity.addrs.api)?.port;
  const table: RouteTable = {
    version,
    self: state.self,
    hosts: last?.view.domains === view.domains ? last.table.hosts : toHosts(view.domains),
    suffixes: suffixesOf(settings.domain, clusterDomain(view.https), hasLocalNames ? LOCAL_SUFFIX : null),
    ...(hasLocalNames && apiPort !== undefined ? { dashboardPort: apiPort } : {}),
    ...(isOut(state) ? { isClosed: true } : {}),
    names: last?.view.names === view.names ? last.table.names : Object.fromEntries(view.names),
    ...appsAndPorts(last, state, index, settings.httpsPort ?? null),
    ...(state.sleep.sleepers.size === 0 ? {} : { sleepers: [...state.sleep.sleepers.keys()] }),
    challenges: (last?.view === view ? last.table.challenges : null) ?? challengesOf(view),
    internalHost: settings.internalHost,
    localDynos: last?.index.dynos === state.dynos ? last.table.localDynos : localDynosOf(state),
    residents:
      (last?.index.dynos === state.dynos && last.oneOffMounts === oneOffMounts
        ? last.table.residents
        : null) ?? residentsOf(state),
    ...rivalsOf(state),
    runtime: state.identity.runtime,
    ...dynoPortFields(state),
    ...bufferingFields(state),
    ...dateFields(state),
    ...membersOf(state),
    ...lostOf(state, index),
    ...distancesOf(state),
    ...gateFields(state, settings.domain),
    dynoNetworks: settings.dynoNetworks ?? [],
  };
  return { table, view, isOut: isOut(state), index, oneOffMounts };
}

function appsAndPorts(
  last: BuiltRoutes | null,
  state: PeerState,
  index: RouteIndex,
  httpsPort: number | null,
): Pick<RouteTable, 'apps' | 'ports'> {
  const { view } = state.fold;
  const stale = last === null ? new Set(view.apps.keys()) : staleApps(last, view, index);
  if (last?.view === view && stale.size === 0) return { apps: last.table.apps, ports: last.table.ports };
  const candidates = candidatesOf(index, state.self, stale);
  const changes = [...stale].flatMap((id) => {
    const app = view.apps.get(id);
    const route =
      app?.destroyed === false ? routeApp(state, app, candidates.get(id) ?? [], httpsPort) : undefined;
    return dequal(route, last?.table.apps[id]) ? [] : [{ id, route }];
  });
  const ports: Record<string, InternalPortRoute> = {};
  for (const [number, { app: id, type }] of view.ports) {
    const app = stale.has(id) ? view.apps.get(id) : undefined;
    const route = app ? routePort(state, app, type, candidates.get(id) ?? []) : last?.table.ports[number];
    if (route === undefined) continue;
    ports[number] = app && mayServeRedis(app, type) ? { ...route, completesLogins: true } : route;
  }
  return { apps: withRoutes(last?.table.apps ?? {}, changes), ports };
}

/** Most writes change no route. The same object then spares its readers a comparison of all apps. */
function withRoutes(
  before: RouteTable['apps'],
  changes: readonly { readonly id: AppId; readonly route: RouteApp | undefined }[],
): RouteTable['apps'] {
  if (changes.length === 0) return before;
  const apps = { ...before };
  for (const { id, route } of changes) {
    if (route === undefined) delete apps[id];
    else apps[id] = route;
  }
  return apps;
}

function staleApps(last: BuiltRoutes, view: View, index: RouteIndex): ReadonlySet<AppId> {
  const stale = changedApps(last.index, index);
  if (last.view === view) return stale;
  const changed =
    ChunkedMap.from(view.apps)
      .changesSince(last.view.apps)
      ?.map(([{ id }]) => id) ??
    [...last.view.apps.keys(), ...view.apps.keys()].filter(
      (id) => last.view.apps.get(id) !== view.apps.get(id),
    );
  for (const id of dequal(last.view.settings, view.settings) ? changed : [...changed, ...view.apps.keys()])
    stale.add(id);
  // Review apps have rules of the other apps in their pipeline.
  const pipelines = new Set(
    changed
      .flatMap((id) => [last.view.apps.get(id)?.coupling, view.apps.get(id)?.coupling])
      .flatMap((coupling) => (coupling == null || coupling.stage === 'review' ? [] : [coupling.pipeline])),
  );
  for (const { id, coupling } of pipelines.size === 0 ? [] : coupledApps(view.apps))
    if (coupling?.stage === 'review' && pipelines.has(coupling.pipeline)) stale.add(id);
  for (const [number, { app, type }] of view.ports) {
    const before = last.table.ports[number];
    if (before?.app !== app || before.type !== type) stale.add(app);
  }
  return stale;
}

function localDynosOf({ dynos }: PeerState): RouteTable['localDynos'] {
  const found: Record<string, RouteTable['localDynos'][string]> = {};
  for (const { dyno, address } of dynos.values()) if (address !== null) found[dyno] = address;
  return found;
}

function membersOf(state: PeerState): Pick<RouteTable, 'members' | 'unheard'> {
  const members = [...state.fold.view.members.values()]
    .filter((member) => member.state === 'member')
    .map(({ peer }) => peer);
  return {
    members,
    unheard: members.filter(
      (peer) => peer !== state.self && !state.facts.has(peer) && verdictOf(state.membership, peer) !== 'down',
    ),
  };
}

function lostOf(state: PeerState, { remote }: RouteIndex): Pick<RouteTable, 'lost'> {
  const lost = [...state.facts.values()].filter(({ peer }) => remote.get(peer)?.isSuspect !== false);
  if (lost.length === 0) return {};
  return { lost: Object.fromEntries(lost.map((facts) => [facts.peer, routerPlaces(state, facts)])) };
}

function distancesOf({ membership }: PeerState): Pick<RouteTable, 'distancesMs'> {
  const distant = [...membership.members.values()].filter(({ distanceMs }) => distanceMs > 0);
  if (distant.length === 0) return {};
  return { distancesMs: Object.fromEntries(distant.map(({ peer, distanceMs }) => [peer, distanceMs])) };
}

/** Open ACME challenges by hostname. Only those of the app that currently owns the hostname count. */
function challengesOf(view: View): Record<string, readonly AcmeChallenge[]> {
  const found: Record<string, readonly AcmeChallenge[]> = {};
  for (const app of appsWithChallenges(view.apps)) {
    for (const { hostname, domain } of app.domains.values()) {
      const open = app.acm.domains.get(domain)?.challenges ?? [];
      if (open.length > 0 && view.domains.get(hostname) === app.id) found[hostname] = open;
    }
  }
  return found;
}

/** `APP.<suffix>` serves the app named APP. */
export function suffixesOf(...domains: readonly (string | null)[]): readonly string[] {
  return ['localhost', ...domains.filter((domain) => domain !== null)];
}

function routeApp(
  state: PeerState,
  app: App,
  dynos: readonly RouteCandidate[],
  httpsPort: number | null,
): RouteApp {
  const web = routedOfType(state, app, WEB, dynos);
  const up = upTargets(web);
  const stable = web.filter(({ target }) => !target.canary);
  const current = app.current === null ? undefined : app.releases.get(app.current);
  const webQuantity = quantityOf(state, app, WEB);
  const coming = up.length === 0 ? comingTarget(stable) : undefined;
  return {
    app: app.id,
    name: app.name,
    maintenance: app.maintenance,
    ...(compresses(app) && { compresses: true }),
    blank: current === undefined || current.slug === null,
    webQuantity,
    starting: isStarting(stable, webQuantity),
    crashed: stable.some(({ phase }) => phase === 'crashed'),
    up,
    ...(coming === undefined ? {} : { coming }),
    ...routePolicy(withInherited(state.fold.view, app), up, httpsPort),
  };
}

function routedOfType(
  { fold }: PeerState,
  app: App,
  type: ProcessType,
  dynos: readonly RouteCandidate[],
): readonly RouteCandidate[] {
  const ofType = dynos.filter((dyno) => dyno.type === type);
  return type === WEB ? withoutStandbys(fold.view, app, ofType) : ofType;
}

/** The number of wanted dynos. Zero on a removed peer, so that its router does not hold requests for them. */
function quantityOf(state: PeerState, app: App, type: ProcessType): number {
  return isOut(state) ? 0 : (app.formation.get(type)?.quantity ?? 0);
}

export function routePort(
  state: PeerState,
  app: App,
  type: ProcessType,
  dynos: readonly RouteCandidate[],
): InternalPortRoute {
  const candidates = routedOfType(state, app, type, dynos).filter(({ target }) => !target.canary);
  const wanted = quantityOf(state, app, type);
  if (hasOutdatedLogins(app)) return { app: app.id, type, wanted, starting: true, up: [] };
  const ofWriter = writerRoute(app, type, dynos);
  if (ofWriter !== null) return ofWriter;
  return {
    app: app.id,
    type,
    wanted,
    starting: isStarting(candidates, wanted),
    up: upTargets(candidates),
  };
}
