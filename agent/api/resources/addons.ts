import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AddonId, AttachmentId, OpId } from '../../../src/ids.ts';
import { ADDON_OPTIONS_KEY } from '../../../src/ledger/addons/addon-types.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { nextAddonStep } from '../../../src/ledger/addons/addon-work.ts';
import { findAddonById, freeAttachmentName, liveAddons } from '../../../src/ledger/addons/attachments.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { mayView } from '../../../src/api/access.ts';
import { isInScope } from '../../../src/api/people/scopes.ts';
import { addonResource, addonsOf } from '../../../src/api/addons/addon.ts';
import { addonNameOf } from '../../../src/api/addons/addon-name.ts';
import { isStuck } from '../../../src/api/addons/addon-trash.ts';
import { mustFindAddon, noAddon, resolveAddons } from '../../../src/api/addons/find-addon.ts';
import type { AddonResource } from '../../../src/api/addons/addon.ts';
import { findService, mustFindPlan } from '../../../src/api/addons/addon-service.ts';
import { findApp } from '../../../src/api/app.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { addonEndpoints } from '../../../src/api/endpoints/addons.ts';
import type { Permission } from '../../../src/rights.ts';
import { logInputUrl } from '../../data/lib/log-input.ts';
import { accepted, created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { inView } from './in-view.ts';
import { addonAsGiven, givenPlan, planKey } from '../../../src/api/as-given.ts';
import { UUID } from '../../../src/ledger/body-fields.ts';
import type { AddonService } from '../../../src/interfaces/addon-provider.ts';

/** Providers have 25 s to respond. Most take less than 3 s. */
const PROVISION_WAIT_MS = 25_000;
const DEPROVISION_WAIT_MS = 10_000;

export const addonRoutes = [
  route(addonEndpoints.all, (request) => {
    const visible = liveAddons(request.view()).filter((addon) => maySee(request, addon));
    return list(request, visible);
  }),
  route(addonEndpoints.list, (request) => list(request, addonsOf(request.app()))),
  route(addonEndpoints.create, create),
  route(addonEndpoints.info, (request) => ok(shown(request, refusedAddon(request) ?? addonOfApp(request)))),
  route(addonEndpoints.update, update),
  route(addonEndpoints.destroy, destroy),
  route(addonEndpoints.show, show),
  route(addonEndpoints.sso, sso),
  route(addonEndpoints.resolve, resolve),
];

function list(request: ApiRequest, addons: readonly Addon[]): Reply<readonly AddonResource[]> {
  const resources = addons.map((addon) => shown(request, addon));
  return request.list(resources, ['name', 'id', 'created_at']);
}

async function create(
  request: ApiRequest,
  body: BodyOf<typeof addonEndpoints.create>,
): Promise<Reply<AddonResource>> {
  return make(request, request.app(), { ...body, plan: nameIn(body.plan), config: body.config ?? {} });
}

type Wish = Pick<BodyOf<typeof addonEndpoints.create>, 'attachment' | 'confirm' | 'name'> & {
  readonly plan: string;
  readonly config: Readonly<Record<string, string>>;
  /** The destroyed add-on whose data to restore. */
  readonly from?: AddonId;
};

/** Creates an add-on for an app, and waits up to `PROVISION_WAIT_MS` for its provider. */
export async function make(request: ApiRequest, app: App, body: Wish): Promise<Reply<AddonResource>> {
  const { addons, localPeer } = request.api;
  const { service, plan } = mustFindPlan(addons.services(), body.plan);
  const id = request.freshId('addon') as AddonId;
  const attachment = request.freshId('attachment') as AttachmentId;
  const options = localPeer.seal(id, ADDON_OPTIONS_KEY, JSON.stringify(body.config));
  await request.command({
    type: 'addon.create',
    app: app.id,
    addon: id,
    name: body.name ?? addonNameOf(service.id, id),
    service: service.id,
    plan: plan.name,
    prefix: service.prefix,
    willSet: service.configVars,
    options,
    attachment: {
      id: attachment,
      name:
        body.attachment?.name ?? freeAttachmentName(app, service.prefix, service.id, attachment, body.plan),
    },
    confirm: body.confirm ?? null,
    ...(body.from === undefined ? {} : { from: body.from }),
  });
  await request.keepGiven(app.id, {
    [planKey(id)]: givenPlan(body.plan, { service: service.id, plan: plan.name }),
  });
  await inView(request, PROVISION_WAIT_MS, () => isAnswered(request, id));
  const addon = mustAddon(request, id);
  if (addon.refused) throw new PlatformError('invalid_params', addon.message ?? 'The provider refused.');
  return isSettled(request, addon) ? created(shown(request, addon)) : accepted(shown(request, addon));
}

/** For an asynchronous provider, accepting the request counts as its response. */
function isAnswered(request: ApiRequest, id: AddonId): boolean {
  const addon = mustAddon(request, id);
  const step = nextAddonStep(request.view(), addon);
  return step === null || step.do === 'await' || addon.state === 'deprovisioning' || addon.refused;
}

function isSettled(request: ApiRequest, addon: Addon): boolean {
  return addon.state === 'provisioned' && nextAddonStep(request.view(), addon) === null;
}

async function update(
  request: ApiRequest,
  body: BodyOf<typeof addonEndpoints.update>,
): Promise<Reply<AddonResource>> {
  const addon = addonOfApp(request);
  mustBeAllowedAddon(request, 'operate', addon);
  if (body.name != null) {
    await request.command({ type: 'addon.rename', app: addon.app, addon: addon.id, name: body.name });
  }
  const said = body.plan == null ? null : await changePlan(request, addon, nameIn(body.plan));
  const now = mustAddon(request, addon.id);
  const resource = { ...shown(request, now), ...(said === null ? {} : { provision_message: said }) };
  return now.change === null ? ok(resource) : accepted(resource);
}

/** @returns the provider's message */
async function changePlan(request: ApiRequest, addon: Addon, name: string): Promise<string | null> {
  const services = request.api.addons.services();
  const asked = fullPlanName(services, addon, name);
  const { service, plan } = mustFindPlan(services, asked);
  if (service.id !== addon.service) {
    throw new PlatformError(
      'invalid_params',
      `Cannot change "${addon.name}" to "${name}": the plan must belong to "${addon.service}"`,
      {
        hint: `See \`addons:plans ${addon.service}\``,
      },
    );
  }
  const ops = await request.command({ type: 'addon.plan', app: addon.app, addon: addon.id, plan: plan.name });
  await inView(request, PROVISION_WAIT_MS, () => {
    const now = mustAddon(request, addon.id);
    const step = nextAddonStep(request.view(), now);
    return now.change === null && (step === null || step.do === 'end-rotation');
  });
  const said = answerTo(mustAddon(request, addon.id), ops);
  if (said !== null && !said.done) {
    throw new PlatformError('invalid_params', said.message ?? `The provider of "${addon.name}" refused.`);
  }
  await request.keepGiven(addon.app, {
    [planKey(addon.id)]: givenPlan(asked, { service: service.id, plan: plan.name }),
  });
  return said?.message ?? null;
}

/** A client may send a plan's id or its short name. The service alone, as Terraform sends it, keeps the plan. */
function fullPlanName(services: readonly AddonService[], addon: Addon, name: string): string {
  if (name.includes(':') || UUID.test(name)) return name;
  const named = findService(services, name);
  const isService = named?.id === addon.service && !named.plans.some((plan) => plan.name === name);
  return isService ? `${name}:${addon.plan}` : `${addon.service}:${name}`;
}

function answerTo(
  { answers }: Addon,
  ops: readonly OpId[],
): { done: boolean; message: string | null } | null {
  return ops.map((op) => answers.get(op)).find((answer) => answer !== undefined) ?? null;
}

async function destroy(
  request: ApiRequest,
  { force }: BodyOf<typeof addonEndpoints.destroy>,
): Promise<Reply<AddonResource>> {
  const addon = addonOfApp(request);
  mustBeAllowedAddon(request, 'operate', addon);
  const { id, app } = addon;
  await request.command({ type: 'addon.destroy', app, addon: id, force: force === true, reason: null });
  await inView(request, DEPROVISION_WAIT_MS, () => {
    const now = mustAddon(request, id);
    return now.state === 'deprovisioned' || isStuck(now);
  });
  return ok(shown(request, mustAddon(request, id)));
}

/** The provider also gets `log_input_url`, which changes with the cluster's data key. */
function show(request: ApiRequest): Reply<AddonResource> {
  const addon = seenAddon(request);
  const resource = shown(request, addon);
  if (!isProvider(request, addon)) return ok(resource);
  const { host } = new URL(request.baseUrl);
  return ok({ ...resource, log_input_url: logInputUrl(request.api.localPeer, addon.id, host) });
}

function sso(
  request: ApiRequest,
): Reply<{ readonly method: string; readonly action: string; readonly params: null }> {
  const addon = seenAddon(request);
  mustBeAllowedAddon(request, 'operate', addon);
  const url = request.api.addons.ssoUrl(addon, request.context.user);
  if (url !== null) return ok({ method: 'get', action: url, params: null });
  throw notFound('add_on', `"${addon.name}" has no dashboard.`);
}

function resolve(
  request: ApiRequest,
  body: BodyOf<typeof addonEndpoints.resolve>,
): Reply<readonly AddonResource[]> {
  const app = body.app == null ? null : request.appNamed(body.app, 'view');
  const service = body.addon_service == null ? null : nameIn(body.addon_service);
  const found = resolveAddons(request.view(), app, body.addon).filter(
    (addon) => maySee(request, addon) && (service === null || addon.service === service),
  );
  if (found.length === 0) throw noAddon(body.addon);
  return ok(found.map((addon) => shown(request, addon)));
}

/** A client that polls by id learns why the add-on was refused after the first response. */
function refusedAddon(request: ApiRequest): Addon | null {
  const addon = request.app().addons.get(request.param('addon') as AddonId);
  return addon?.refused === true ? addon : null;
}

/** Finds an add-on that is owned by or attached to the app. */
function addonOfApp(request: ApiRequest): Addon {
  const app = request.app();
  const addon = mustFindAddon(request.view(), app, request.param('addon'));
  if (!usesAddon(app, addon)) throw noAddon(request.param('addon'));
  return addon;
}

/** The add-on in the path, if the caller is its provider or may view an app that uses it. */
export function seenAddon(request: ApiRequest): Addon {
  const addon = mustFindAddon(request.view(), null, request.param('addon'));
  if (!maySee(request, addon) && !isProvider(request, addon)) throw noAddon(request.param('addon'));
  return addon;
}

export function isProvider({ caller }: ApiRequest, addon: Addon): boolean {
  const { provider } = caller;
  return provider?.service === addon.service && (provider.addon === null || provider.addon === addon.id);
}

export function maySee(request: ApiRequest, addon: Addon): boolean {
  return [...request.view().apps.values()].some(
    (app) => usesAddon(app, addon) && mayView(request.caller, app),
  );
}

function usesAddon(app: App, addon: Addon): boolean {
  return app.id === addon.app || app.attachments.values().some((each) => each.addon === addon.id);
}

/** The rights to an add-on are those on the app that owns it. */
export function mustBeAllowedAddon(request: ApiRequest, permission: Permission, addon: Addon): void {
  const owner = request.view().apps.get(addon.app);
  if (owner !== undefined) request.mustBeAllowed(permission, owner);
}

export function mustAddon(request: ApiRequest, id: AddonId): Addon {
  const addon = findAddonById(request.view(), id);
  if (addon === null) throw noAddon(id);
  return addon;
}

export function shown(request: ApiRequest, addon: Addon): AddonResource {
  const { addons, servers } = request.api;
  const message = servers.startsFor(addon) ? `Starting the server "${addon.service}" first` : addon.message;
  const view = request.view();
  const resource = addonResource(view, addons.services(), { ...addon, message }, webUrl(request, addon));
  return addonAsGiven(resource, request.given(view.apps.get(addon.app)));
}

/** The single sign-on URL admits anyone who has it, so it requires `operate` and a scope that covers config vars. */
export function webUrl(request: ApiRequest, addon: Addon): string | null {
  const { caller } = request;
  const owner = findApp(request.view(), addon.app);
  if (owner === null || addon.state !== 'provisioned' || !request.isAllowed('operate', owner)) return null;
  if (!isInScope(caller.scopes, addonEndpoints.sso)) return null;
  try {
    return request.api.addons.ssoUrl(addon, request.context.user);
  } catch (error) {
    // The provider was removed, or its secrets have not synced yet. Show the add-on without the URL.
    if (error instanceof PlatformError) return null;
    throw error;
  }
}

/** Extracts the name or id from a reference given as a string or an object. */
export function nameIn(
  named: string | { readonly id?: string | undefined; readonly name?: string | undefined },
): string {
  const found = typeof named === 'string' ? named : (named.name ?? named.id);
  if (found !== undefined) return found;
  throw new PlatformError('invalid_params', 'Invalid parameters: "id" or "name" is required');
}
