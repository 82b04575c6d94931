import { checkConfigSize, configVars, type ConfigVars } from '../../../src/api/config-vars.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { rolloutEndpoints } from '../../../src/api/endpoints/rollouts.ts';
import { rolloutResource, type RolloutResource } from '../../../src/api/sites/rollout.ts';
import { PlatformError } from '../../../src/errors.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import { siteVarName } from '../../../src/ledger/rollouts/rollout-secrets.ts';
import type { RolloutPlan, Subject } from '../../../src/ledger/rollouts/rollout-types.ts';
import {
  appSites,
  deployCommand,
  liveRollouts,
  planOf,
  rolloutOf,
  subjectName,
  targetsOf,
} from '../../../src/ledger/rollouts/rollouts.ts';
import { mustFindSite } from '../../../src/ledger/sites/links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { checkHttp2Setting } from '../../../src/network/routing/http2/setting.ts';
import { parseSchedule } from '../../../src/dynos/schedule/schedule.ts';
import { SITE_APPS_MAX } from '../../../src/sites/apps/apps-part.ts';
import { freezeApp } from '../../../src/sites/apps/freeze-app.ts';
import { typesAtSites } from '../../../src/sites/rollouts/closing.ts';
import { openSiteVars } from '../../../src/sites/rollouts/orders.ts';
import { wantedAtSites } from '../../../src/sites/rollouts/wanted.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { mayView } from '../../../src/api/access.ts';
import type { SiteChange } from '../../../src/api/sites/site-change.ts';
import { editionToHold } from '../../../src/sites/rollouts/edition-to-hold.ts';
import { siteChanges } from '../../../src/sites/rollouts/site-changes.ts';
import { intendedRelease } from '../../../src/ledger/releases/current-release.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';

type Update = BodyOf<typeof rolloutEndpoints.update>;

export const rolloutRoutes = [
  route(rolloutEndpoints.list, (request) =>
    ok(
      liveRollouts(request.view())
        .map(({ subject }) => present(request, subject))
        .sort((a, b) => a.name.localeCompare(b.name, 'en')),
    ),
  ),
  route(rolloutEndpoints.changes, (request) => ok(changesOfAct(request))),
  route(rolloutEndpoints.info, (request) => ok(present(request, request.app().id))),
  route(rolloutEndpoints.update, (request, body) => update(request, request.app().id, body)),
  route(rolloutEndpoints.retry, (request) => retry(request, request.app().id)),
  route(rolloutEndpoints.upgradeInfo, (request) => ok(present(request, 'kith'))),
  route(rolloutEndpoints.updateUpgrade, (request, body) => update(request, 'kith', body)),
  route(rolloutEndpoints.retryUpgrade, (request) => retry(request, 'kith')),
  route(rolloutEndpoints.vars, (request) => ok(varsForSite(request))),
  route(rolloutEndpoints.updateVars, patchVars),
];

function present({ api: { localPeer, siteLinks } }: ApiRequest, subject: Subject): RolloutResource {
  return rolloutResource(localPeer.view(), localPeer.peers(), siteLinks, subject);
}

async function update(request: ApiRequest, subject: Subject, body: Update): Promise<Reply<RolloutResource>> {
  const view = request.view();
  if (body.always_go_back === true)
    mustHaveFormat(view, FORMAT_WITH_SAFE_DEFAULTS, 'let sites always go back');
  const before = planOf(view, subject);
  const idsOf = (names: readonly string[]): readonly SiteId[] =>
    [...new Set(names.map((name) => mustRunApps(view, name)))].sort();
  const change: Partial<RolloutPlan> = {
    ...(body.enabled !== undefined && { isOn: body.enabled }),
    ...(body.to !== undefined && { to: body.to && idsOf(body.to) }),
    ...(body.first && { first: idsOf(body.first) }),
    ...(body.skip && { skip: idsOf(body.skip) }),
    ...(body.wait_seconds !== undefined && { waitSeconds: body.wait_seconds }),
    ...(body.at !== undefined && { at: body.at === null ? null : parseSchedule(body.at).cron }),
    ...(body.always_go_back !== undefined && { alwaysGoesBack: body.always_go_back }),
    ...(body.holds && { holds: holdsAfter(request, subject, body.holds) }),
    ...(body.quantities && { quantities: { ...before.quantities, ...body.quantities } }),
  };
  const plan = { ...before, ...change };
  if (plan.isOn && appSites(view).length === 0)
    throw new PlatformError('conflict', 'This cluster has no sites for apps', {
      hint: 'Add one with `kith sites:add NAME`',
    });
  if (subject !== 'kith' && plan.isOn && !before.isOn) mustSuitSites(request);
  for (const [type, quantity] of Object.entries(body.quantities ?? {}))
    if (quantity > 0 || !typesAtSites(view, request.app().id).includes(type)) mustHaveType(request, type);
  const chosen = plan.first.length === 0 ? { first: chooseFirst(request, plan) } : {};
  await request.command({ type: 'rollout.plan', subject, change: { ...change, ...chosen } });
  return ok(present(request, subject));
}

function holdsAfter(
  request: ApiRequest,
  subject: Subject,
  changes: NonNullable<Update['holds']>,
): RolloutPlan['holds'] {
  const { siteLinks } = request.api;
  const view = request.view();
  const rollout = rolloutOf(view, subject);
  const pinned = new Map(
    [...rollout.pinned].filter(([site]) => appSites(view).some(({ id }) => id === site)),
  );
  for (const [name, release] of Object.entries(changes)) {
    const site = mustFindSite(view, mustRunApps(view, name));
    if (release === null) pinned.delete(site.id);
    else pinned.set(site.id, editionToHold(view, siteLinks, rollout, site, release));
  }
  return Object.fromEntries([...pinned].map(([site, { id }]) => [site, id]));
}

function changesOfAct({
  api: { begunActs, localPeer, siteLinks },
  context,
  caller,
}: ApiRequest): readonly SiteChange[] {
  const [before, view] = [begunActs.before(context), localPeer.view()];
  if (before === undefined) return [];
  return siteChanges(before, view, localPeer.peers(), siteLinks).filter((change) => {
    const app = view.apps.get(change.app.id);
    return app !== undefined && mayView(caller, app);
  });
}

function chooseFirst(request: ApiRequest, plan: RolloutPlan): readonly SiteId[] {
  const sites = targetsOf(request.view(), plan).flatMap(({ id }) => (plan.skip.includes(id) ? [] : id));
  return [...sites.filter((site) => request.api.siteLinks.contact(site).isConnected), ...sites].slice(0, 1);
}

function mustSuitSites(request: ApiRequest): void {
  const [view, { id, name }] = [request.view(), request.app()];
  const refusal = (why: string): PlatformError =>
    new PlatformError('conflict', `Cannot deploy "${name}" to sites: ${why}`);
  const wanted = wantedAtSites(view, request.peers(), id);
  if (wanted.tag === 'refused') throw refusal(wanted.why);
  if (
    liveRollouts(view).filter(({ subject, plan }) => subject !== 'kith' && plan?.isOn === true).length >=
    SITE_APPS_MAX
  )
    throw refusal(`the limit is ${SITE_APPS_MAX} apps`);
}

function mustHaveType(request: ApiRequest, type: string): void {
  const types = Object.keys(intendedRelease(request.app())?.slug?.processTypes ?? {}).filter(
    (each) => each !== RELEASE_TYPE,
  );
  if (!types.includes(type))
    throw new PlatformError(
      'invalid_params',
      `Unknown process type "${type}". Available types: ${types.join(', ') || 'none'}`,
    );
}

function mustRunApps(view: View, nameOrId: string): SiteId {
  const { id, name, purpose } = mustFindSite(view, nameOrId);
  if (purpose === 'apps') return id;
  throw new PlatformError(
    'invalid_params',
    `The site "${name}" runs no apps: it was added with --for ${purpose}`,
  );
}

async function retry(request: ApiRequest, subject: Subject): Promise<Reply<RolloutResource>> {
  const view = request.view();
  const { isOn, attempt } = planOf(view, subject);
  if (!isOn || appSites(view).length === 0)
    throw new PlatformError('conflict', `"${subjectName(view, subject)}" is not deployed to sites`, {
      hint: `Run \`${deployCommand(view, subject)}\``,
    });
  await request.command({ type: 'rollout.plan', subject, change: { attempt: attempt + 1 } });
  return created(present(request, subject));
}

/** The app's shared vars, overridden by the site's own. Only the site knows the vars of its add-ons. */
function varsForSite(request: ApiRequest): ConfigVars {
  const { localPeer } = request.api;
  const [view, app] = [request.view(), request.app()];
  const site = mustRunApps(view, request.param('site'));
  const release = intendedRelease(app);
  const leaving = release ? freezeApp(view, app, release).vars : [];
  const config = new Map([...(release?.config ?? [])].filter(([key]) => leaving.includes(key)));
  const all = {
    ...configVars({ config }, (key, value) => localPeer.open(app.id, key, value)),
    ...openSiteVars(view, app.id, site, (...sealed) => localPeer.open(...sealed)),
  };
  return Object.fromEntries(Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1)));
}

async function patchVars(
  request: ApiRequest,
  changes: BodyOf<typeof rolloutEndpoints.updateVars>,
): Promise<Reply<ConfigVars>> {
  const { id } = request.app();
  const site = mustRunApps(request.view(), request.param('site'));
  checkConfigSize(varsForSite(request), changes);
  checkHttp2Setting(changes);
  const sealed = Object.entries(changes).map(
    ([key, value]) =>
      [key, value === null ? null : request.api.localPeer.seal(id, siteVarName(site, key), value)] as const,
  );
  await request.command({ type: 'rollout.vars', subject: id, site, config: Object.fromEntries(sealed) });
  return ok(varsForSite(request));
}
