import { isAllowed, seesAllApps, visibleApps } from '../../../src/api/access.ts';
import { allowedActions, APP_ACTIONS, CLUSTER_ACTIONS } from '../../../src/api/people/allowed-actions.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { dashboardEndpoints } from '../../../src/api/endpoints/kith-dashboard.ts';
import { formationResource, processTypes } from '../../../src/api/dynos/formation.ts';
import type { AppOverview, OverviewResource } from '../../../src/api/monitoring/overview.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { PERMISSIONS } from '../../../src/rights.ts';
import { mayNameFirstAdmin } from '../../../src/api/people/first-admin.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { appKind } from '../../../src/api/monitoring/app-kind.ts';
import { findProjects } from '../../../src/api/projects/find-projects.ts';
import { route } from '../router.ts';
import { visiblePeers } from './kith-peers.ts';
import { linksOf } from '../../../src/ledger/sites/links.ts';
import { listedDynos } from '../../../src/api/dynos/autosleep.ts';
import { reportedSleep } from '../../../src/lib/reports/reported-sleep.ts';
import { concerns } from '../../../src/api/servers/watched-servers.ts';
import { newestOutcome, outcomeOf, warningOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import { directUrl } from '../../../src/api/routing/direct-url.ts';
import { typeMountsOf } from '../../../src/api/dynos/type-mounts.ts';
import { awaitsAnswer } from '../../../src/ledger/outcomes/must-answer.ts';
import { hasErrors } from '../../../src/ledger/outcomes/has-errors.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { fallbackFields } from '../../../src/api/deploys/fallback.ts';
import { slugIdOf } from '../../../src/api/deploys/slug.ts';
import { shownDynos } from '../../../src/peer/dynos/shown-dynos.ts';
import { appState, viewersProblems } from '../../../src/monitoring/problems/app-state.ts';
import { processHealth } from '../../../src/monitoring/metrics/process-health.ts';
import { problemsByApp } from '../../../src/monitoring/problems/diagnose.ts';
import { ownSight } from '../../../src/monitoring/problems/sight.ts';
import type { MapResource } from '../../../src/api/monitoring/map-types.ts';

export const dashboardRoutes = [
  route(dashboardEndpoints.overview, (request) => ok(overview(request))),
  route(dashboardEndpoints.map, async (request) => ok(await mapOf(request))),
  route(dashboardEndpoints.createSignIn, ({ api, caller }, { token }) =>
    created(api.signIns.create(caller.user, token, Date.now())),
  ),
  route(dashboardEndpoints.useSignIn, (request) =>
    ok({ token: request.api.signIns.use(request.param('secret'), Date.now()) }),
  ),
];

function overview(request: ApiRequest): OverviewResource {
  const { api, caller } = request;
  const view = request.view();
  const peers = request.peers();
  const projects = findProjects(view, api.localPeer);
  const sight = ownSight(api, api.metrics.knownErrorRates(), Date.now());
  const byApp = problemsByApp(sight);
  const down = sight.servers.filter(({ status }) => !status.accepts_writes);
  return {
    cluster: view.clusterName,
    user: caller.user,
    role: caller.role,
    scopes: caller.scopes,
    may: allowedActions(CLUSTER_ACTIONS, caller),
    sees_cluster: seesAllApps(caller),
    ...(linksOf(view).length > 0 && { has_sites: true }),
    ...(mayNameFirstAdmin(view, caller) && { is_first_visit: true }),
    peers: visiblePeers(request),
    apps: visibleApps(view, caller).map((app) => {
      const known = {
        ...appOverview(request, app, peers),
        ...appKind(app, projects),
        ...(down.some((server) => concerns(server, app.id)) && { database_down: true as const }),
      };
      const own = byApp.get(app.name) ?? [];
      const problems = seesAllApps(caller) ? [] : viewersProblems(own);
      return {
        ...known,
        state: appState(known, processHealth(app, peers), own),
        ...(problems.length > 0 && { problems }),
      };
    }),
  };
}

async function mapOf({ api, caller }: ApiRequest): Promise<MapResource> {
  const { clusterMap } = await import('../../../src/peer/cluster-map.ts');
  const sight = ownSight(api, new Map(), Date.now());
  const apps = visibleApps(sight.view, caller);
  return clusterMap({ ...sight, monoMs: performance.now(), apps, seesCluster: seesAllApps(caller) });
}

function appOverview(
  { api, caller }: ApiRequest,
  app: App,
  peers: readonly PeerStatus[],
): Omit<AppOverview, 'state'> {
  const view = api.localPeer.view();
  const localUrl = api.localUrl(app);
  const direct = directUrl(app, view, peers);
  const mounts = typeMountsOf(app);
  const permissions = PERMISSIONS.filter((permission) => isAllowed(view, caller, permission, app));
  return {
    id: app.id,
    name: app.name,
    web_url: api.webUrl(app),
    ...(localUrl === null ? {} : { local_url: localUrl }),
    best_url: api.bestUrl(app),
    ...(direct === null ? {} : { direct_url: direct }),
    maintenance: app.maintenance,
    release: app.current === null ? null : (app.releases.get(app.current)?.label ?? null),
    ...failureOf(app),
    ...answersOf(app),
    formation: processTypes(app).map((type) => formationResource(app, type)),
    ...(reportedSleep(app, peers) === null ? {} : { idle: true }),
    dynos: shownDynos(view, app, peers, listedDynos(app, peers)),
    ...(mounts.length > 0 && { mounts }),
    permissions,
    may: allowedActions(APP_ACTIONS, caller, permissions),
  };
}

function failureOf(app: App): Pick<AppOverview, 'release_failed' | 'failed_release'> {
  const newest = newestOutcome(app);
  if (newest?.outcome.state !== 'failed') return {};
  const { label, slug } = newest.release;
  const { fallback } = fallbackFields(app, newest.release);
  const details = fallback &&
    slug && { label, slug: { id: slugIdOf(slug) }, outcome: newest.outcome, fallback };
  return { release_failed: true, ...(details && { failed_release: details }) };
}

function answersOf(app: App): Pick<AppOverview, 'release_errors' | 'release_warning' | 'awaits_answer'> {
  const release = currentRelease(app);
  if (release !== undefined && awaitsAnswer(app, release)) return { awaits_answer: true };
  const warning = release && warningOf(app, release);
  if (warning !== undefined) return { release_warning: warning.reason };
  const outcome = release && outcomeOf(app, release);
  return hasErrors(outcome) ? { release_errors: outcome.reason } : {};
}
