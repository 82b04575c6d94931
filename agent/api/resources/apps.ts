import { randomInt } from 'node:crypto';
import { PlatformError } from '../../../src/errors.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import type { AppId } from '../../../src/ids.ts';
import { isGoing, liveAddons } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { appResource } from '../../../src/api/app.ts';
import { userUuid } from '../../../src/lib/names/uuids.ts';
import { teamRef } from '../../../src/api/people/team.ts';
import { sameUser } from '../../../src/rights.ts';
import type { AppResource } from '../../../src/api/app.ts';
import { randomAppName } from '../../../src/api/app-names.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { appEndpoints } from '../../../src/api/endpoints/apps.ts';
import { created, ok } from '../api.ts';
import { firstStack, mustFitStack, namedStack, presetStack } from '../choose-stack.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { originForSecrets } from '../origin-for-secrets.ts';
import { route } from '../router.ts';
import { createdApp } from './results.ts';
import { mustNotTakeAppName } from '../../../src/ledger/zones/must-not-be-reserved.ts';
import { directUrl } from '../../../src/api/routing/direct-url.ts';
import { extraServerOf } from '../../../src/data/databases/redis/extra-servers.ts';
import { SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import { listSome } from '../../../src/lib/text/list-some.ts';
import { appAsGiven } from '../../../src/api/as-given.ts';
import { givenName } from '../../../src/api/fields.ts';
import { findRegion } from '../../../src/api/stack.ts';
import type { GivenChanges } from '../../../src/ledger/given.ts';
import { CONTAINER_STACK, findStack, STACK_NAMES } from '../../../src/stacks.ts';

export const appRoutes = [
  route(appEndpoints.list, listVisibleApps),
  route(appEndpoints.listOfUser, listOfUser),
  route(appEndpoints.create, (request, body) => createApp(request, body, null)),
  route(appEndpoints.info, (request) => ok(presentApp(request, request.app()))),
  route(appEndpoints.update, update),
  route(appEndpoints.destroy, destroyApp),
];

export function listVisibleApps(request: ApiRequest): Reply<readonly AppResource[]> {
  return listApps(request, request.visibleApps());
}

/** Lists the apps that the caller may view. For another user, keeps only those they own or collaborate on. */
function listOfUser(request: ApiRequest): Reply<readonly AppResource[]> {
  const asked = request.param('user');
  const apps = request.visibleApps();
  const isSelf =
    asked === '~' || sameUser(asked, request.caller.user) || asked === userUuid(request.caller.user);
  return listApps(request, isSelf ? apps : apps.filter((app) => isOf(app, asked)));
}

function isOf(app: App, asked: string): boolean {
  return [app.owner, ...app.collaborators.keys()].some(
    (user) => sameUser(user, asked) || userUuid(user) === asked,
  );
}

function listApps(request: ApiRequest, apps: readonly App[]): Reply<readonly AppResource[]> {
  return request.list(
    apps.map((app) => ({ app, name: app.name, id: app.id, updated_at: isoTime(app.updatedAt) })),
    ['name', 'id', 'updated_at'],
    ({ app }) => presentApp(request, app),
  );
}

/** @param team as the request names it */
export async function createApp(
  request: ApiRequest,
  { name, stack, region, space, internal_routing }: BodyOf<typeof appEndpoints.create>,
  team: string | null,
): Promise<Reply<AppResource>> {
  if (name != null) mustNotTakeName(request, name);
  const app = request.freshId('app') as AppId;
  const fallbackName = freshAppName();
  const ops = await request.command({
    type: 'app.create',
    app,
    name: name ?? null,
    fallbackName,
    ...presetStack(request),
    ...firstStack(request, name ?? fallbackName, stack ?? null),
  });
  const made = await createdApp(request, app, ops);
  if (internal_routing === true) {
    const rule = { type: 'routing.set', app: made.id, changes: { allow: 'home,dynos' } } as const;
    await request.api.localPeer.command(rule, { ...request.context, request: null });
  }
  if (space != null) request.warn('"space" has no effect: Kith has no private spaces.');
  await request.keepGiven(made.id, {
    ...givenPlace(request, region, stack),
    team,
    space: space ?? null,
    internal_routing: internal_routing === true ? 'true' : null,
  });
  return created(presentApp(request, request.view().apps.get(made.id) ?? made));
}

/** The region and stack to read back for a new app. Warns of a stack that Kith lacks. */
export function givenPlace(
  request: ApiRequest,
  region: string | null | undefined,
  stack: string | null | undefined,
): GivenChanges {
  const name = givenName.parse(stack) ?? null;
  const isLacking = name !== null && name !== CONTAINER_STACK && findStack(name) === undefined;
  if (isLacking)
    request.warn(`Kith has no stack "${name}", and uses its default. Available stacks: ${STACK_NAMES}.`);
  return {
    region: region == null ? null : (findRegion(region)?.name ?? region),
    stack: isLacking ? name : null,
  };
}

async function update(
  request: ApiRequest,
  { name, maintenance, build_stack: asked, upgrade_database = false }: BodyOf<typeof appEndpoints.update>,
): Promise<Reply<AppResource>> {
  const app = request.app();
  // A client may send back the stack that it has read.
  const build_stack = asked === request.given(app).stack ? undefined : asked;
  if (build_stack !== undefined) mustFitStack(request, app, build_stack, upgrade_database);
  // As on Heroku, renaming requires `manage` and other changes `operate`. Neither permission implies the other.
  if (name !== undefined && name !== app.name) {
    request.mustBeAllowed('manage', app);
    mustNotTakeName(request, name);
  }
  if (maintenance !== undefined || build_stack !== undefined) request.mustBeAllowed('operate', app);
  if (name !== undefined || maintenance !== undefined || build_stack !== undefined) {
    const change = {
      ...(name === undefined ? {} : { name }),
      ...(maintenance === undefined ? {} : { maintenance }),
      ...(build_stack === undefined ? {} : { stack: build_stack, ...namedStack(build_stack) }),
    };
    await request.command({ type: 'app.update', app: app.id, ...change });
  }
  if (build_stack !== undefined) await request.keepGiven(app.id, { stack: null });
  return ok(presentApp(request, request.view().apps.get(app.id) ?? app));
}

/** The ledger checks names under the cluster domain, but only this peer knows its own `--domain`. */
export function mustNotTakeName(request: ApiRequest, name: string): void {
  mustNotTakeAppName(request.view(), request.caller, name, request.api.hostDomain);
}

export async function destroyApp(request: ApiRequest): Promise<Reply<AppResource>> {
  const app = request.app();
  mustServeNobody(request, app);
  const resource = presentApp(request, app);
  await request.command({ type: 'app.destroy', app: app.id });
  return ok(resource);
}

/** Throws if the app is the database server of any live add-on. */
export function mustServeNobody({ api }: ApiRequest, app: App): void {
  const service = api.addons.services().find(({ id }) => api.addons.serverApp(id) === app.id);
  const view = api.localPeer.view();
  const served = liveAddons(view).filter((addon) => {
    const extra = extraServerOf(view, addon.id);
    // During a rotation, it may be moving.
    const hasLeft = extra?.formation.has(SERVER_TYPE) === true && addon.rotation === null;
    return extra?.id === app.id || (addon.service === service?.id && !hasLeft);
  });
  if (served.length === 0) return;
  const names = served.map(({ name }) => name);
  throw new PlatformError(
    'invalid_params',
    `Cannot destroy "${app.name}": it hosts add-ons whose data would be lost: ${listSome(names)}.`,
    {
      hint: served.every(isGoing)
        ? 'Kith is destroying them. Try again when that has finished'
        : 'Destroy them first: kith addons:destroy NAME',
    },
  );
}

/** The app resource, with URLs that work for this request's client. */
export function presentApp(request: ApiRequest, app: App): AppResource {
  const { api } = request;
  const urls = {
    web: api.webUrl(app),
    local: api.localUrl(app),
    best: api.bestUrl(app),
    direct: directUrl(app, api.localPeer.view(), api.localPeer.peers()),
    git: `${originForSecrets(request)}/${app.name}.git`,
  };
  return appAsGiven(appResource(app, urls, teamRef(api.localPeer.view())), request.given(app));
}

export function freshAppName(): string {
  const random = (): number => randomInt(2 ** 32) / 2 ** 32;
  return randomAppName([random(), random(), random()]);
}
