import { ENGINES, serverKind } from '../../../src/lib/databases/engines.ts';
import { isDeepStrictEqual } from 'node:util';
import { findApp, appRef } from '../../../src/api/app.ts';
import { SETUP_STEPS } from '../../../src/data/databases/setup/setup-types.ts';
import type { SetupProgress } from '../../../src/data/databases/setup/setup-types.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AddonService } from '../../../src/interfaces/addon-provider.ts';
import { mustFindService } from '../../../src/api/addons/addon-service.ts';
import type { BodyOf, Empty } from '../../../src/api/endpoint.ts';
import { providerEndpoints } from '../../../src/api/endpoints/kith-providers.ts';
import { manifestOf } from '../../../src/api/addons/provider-manifest.ts';
import { providerResource } from '../../../src/api/addons/provider.ts';
import type { ProviderResource } from '../../../src/api/addons/provider.ts';
import { accepted, created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { mustFitStack } from '../choose-stack.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { extraServers } from '../../../src/data/databases/redis/extra-servers.ts';
import { serverAt } from '../../../src/lib/databases/servers.ts';

export const providerRoutes = [
  route(providerEndpoints.list, (request) =>
    ok(request.api.addons.services().map((service) => shown(request, service))),
  ),
  route(providerEndpoints.add, add),
  route(providerEndpoints.set, set),
  route(providerEndpoints.setUp, setUp),
  route(providerEndpoints.remove, remove),
];

async function add(
  request: ApiRequest,
  body: BodyOf<typeof providerEndpoints.add>,
): Promise<Reply<ProviderResource>> {
  const { addons } = request.api;
  if (addons.settingsOf(body.id) !== null) {
    throw new PlatformError('invalid_params', `Cannot register "${body.id}": it is a built-in provider`, {
      hint: `Change its settings with \`kith providers:set ${body.id} NAME\``,
    });
  }
  const { password, sso_salt: ssoSalt = '' } = body.api;
  const manifest = manifestOf(body, addons.seal({ password, ssoSalt }));
  await request.command({ type: 'provider.set', provider: body.id, manifest, settings: {} });
  return created(shown(request, mustFindService(addons.services(), body.id)));
}

/** Changes only the given settings. Null removes a setting. */
async function set(
  request: ApiRequest,
  { settings }: BodyOf<typeof providerEndpoints.set>,
): Promise<Reply<ProviderResource>> {
  const { addons } = request.api;
  const id = request.param('provider');
  const known = addons.settingsOf(id);
  if (known === null) {
    throw notFound('addon_service', `There is no built-in provider "${id}".`, 'See `kith providers`');
  }
  const wrong = Object.keys(settings).find((name) => !Object.hasOwn(known, name));
  if (wrong !== undefined) {
    throw new PlatformError('invalid_params', `"${id}" has no setting "${wrong}"`, {
      hint: `Available settings: ${Object.keys(known).join(', ')}`,
    });
  }
  const { server } = settings;
  if (
    id === ENGINES.mysql.provider &&
    server != null &&
    serverAt(request.view(), URL.parse(server)) === null
  ) {
    throw new PlatformError('invalid_params', `"${id}" works only with the server that Kith runs`, {
      hint: `Run \`kith providers:run ${id}\`. To use another server, give the app its URL: kith config:set DATABASE_URL=mysql://… -a APP`,
    });
  }
  const before = Object.entries(request.view().providers.get(id)?.settings ?? {});
  const kept = before.filter(([name]) => !Object.hasOwn(settings, name));
  const changed = Object.entries(settings).flatMap(([name, value]) =>
    value === null ? [] : [[name, addons.sealSetting(id, name, value)] as const],
  );
  const all = Object.fromEntries([...kept, ...changed]);
  if (!isDeepStrictEqual(all, Object.fromEntries(before))) {
    await request.command({ type: 'provider.set', provider: id, manifest: null, settings: all });
  }
  return ok(shown(request, mustFindService(addons.services(), id)));
}

/** Responds with 202 while the server starts. The client then repeats the request. */
async function setUp(
  request: ApiRequest,
  body: BodyOf<typeof providerEndpoints.setUp>,
): Promise<Reply<SetupProgress>> {
  const kind = serverKind(request.param('provider'));
  if (kind === null) {
    throw notFound(
      'addon_service',
      `Kith cannot run a server for "${request.param('provider')}".`,
      'See `kith providers`',
    );
  }
  const { steps = SETUP_STEPS, app: name = kind.provider, ...wish } = body;
  const app = findApp(request.view(), name);
  if (wish.stack !== undefined && wish.stack !== app?.stack)
    mustFitStack(request, app ?? { name }, wish.stack, kind.upgradesItself);
  const progress = await request.api.servers.advance(
    kind,
    { ...wish, app: name },
    steps,
    request.context.user,
  );
  return progress.waiting === null ? ok(progress) : accepted(progress);
}

async function remove(request: ApiRequest): Promise<Reply<Empty>> {
  const id = request.param('provider');
  const service = request.api.addons.services().find((each) => each.id === id);
  const resource = service === undefined ? {} : shown(request, service);
  await request.command({ type: 'provider.remove', provider: id });
  return ok(resource);
}

/** Only admins see a provider's location, because it is usually an internal address. */
function shown(request: ApiRequest, service: AddonService): ProviderResource {
  const { api, caller } = request;
  const view = request.view();
  const served = api.addons.serverApp(service.id);
  const app = served === null ? null : (view.apps.get(served) ?? null);
  const resource = providerResource(view, service, api.addons.settingsOf(service.id) ?? {}, app);
  if (caller.role !== 'admin') return { ...resource, base_url: null, app: null };
  if (serverKind(service.id) === null) return resource;
  const extras = extraServers(view).flatMap((each) =>
    each.addon.service === service.id ? appRef(each.app) : [],
  );
  return { ...resource, can_set_up: true, ...(extras.length > 0 && { extra_servers: extras }) };
}
