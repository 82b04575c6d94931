import { PlatformError } from '../../../src/errors.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { nextAddonStep } from '../../../src/ledger/addons/addon-work.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { addonEndpoints } from '../../../src/api/endpoints/addons.ts';
import type { AddonConfigResource, AddonResource } from '../../../src/api/addons/addon.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { isProvider, mustAddon, mustBeAllowedAddon, seenAddon, shown } from './addons.ts';
import { inView } from './in-view.ts';

/** How long to wait for a provider's change to reach every app. After that, it continues in the background. */
const SYNC_WAIT_MS = 10_000;

/** The endpoints that providers call, on any peer, for their own add-ons. */
export const partnerRoutes = [
  route(addonEndpoints.config, config),
  route(addonEndpoints.namespaceConfig, config),
  route(addonEndpoints.setConfig, setConfig),
  route(addonEndpoints.provisioned, provisioned),
  route(addonEndpoints.deprovisioned, deprovisioned),
];

function config(request: ApiRequest): Reply<readonly AddonConfigResource[]> {
  const addon = seenAddon(request);
  if (!isProvider(request, addon)) mustBeAllowedAddon(request, 'deploy', addon);
  return ok(configOf(request, addon));
}

async function setConfig(
  request: ApiRequest,
  { config: changes }: BodyOf<typeof addonEndpoints.setConfig>,
): Promise<Reply<readonly AddonConfigResource[]>> {
  const addon = mustBeItsProvider(request);
  const { localPeer, addons } = request.api;
  // Undeclared vars may still be unset, because the manifest may have changed.
  const declared = addons.services().find(({ id }) => id === addon.service)?.configVars ?? [];
  const wrong = changes.find(({ name, value }) => value !== null && !declared.includes(name));
  if (wrong !== undefined) {
    throw new PlatformError(
      'invalid_params',
      `Cannot set "${wrong.name}" of "${addon.name}": the manifest of "${addon.service}" does not declare it`,
      { hint: `Declared config vars: ${declared.join(', ')}` },
    );
  }
  const sealed = changes.map(
    ({ name, value }) => [name, value === null ? null : localPeer.seal(addon.id, name, value)] as const,
  );
  const change = Object.fromEntries(sealed);
  await request.command({ type: 'addon.config', app: addon.app, addon: addon.id, config: change });
  await untilDone(request, addon);
  return ok(configOf(request, mustAddon(request, addon.id)));
}

async function provisioned(request: ApiRequest): Promise<Reply<AddonResource>> {
  const addon = mustBeItsProvider(request);
  if (addon.state === 'deprovisioning' || addon.state === 'deprovisioned') {
    throw new PlatformError('invalid_params', `Cannot provision "${addon.name}": it is ${addon.state}`);
  }
  await request.command({
    type: 'addon.settle',
    app: addon.app,
    addon: addon.id,
    state: 'provisioned',
    providerId: null,
    message: null,
    drainUrl: null,
    config: {},
  });
  await untilDone(request, addon);
  return ok(shown(request, mustAddon(request, addon.id)));
}

async function deprovisioned(request: ApiRequest): Promise<Reply<AddonResource>> {
  const addon = mustBeItsProvider(request);
  const reason = 'Its provider could not make it.';
  await request.command({ type: 'addon.destroy', app: addon.app, addon: addon.id, force: true, reason });
  return ok(shown(request, mustAddon(request, addon.id)));
}

function untilDone(request: ApiRequest, { id }: Addon): Promise<void> {
  return inView(
    request,
    SYNC_WAIT_MS,
    () => nextAddonStep(request.view(), mustAddon(request, id))?.do !== 'sync',
  );
}

function mustBeItsProvider(request: ApiRequest): Addon {
  const addon = seenAddon(request);
  if (isProvider(request, addon)) return addon;
  throw new PlatformError('forbidden', `Only the provider of "${addon.name}" may do that.`, {
    resource: 'add_on',
    hint: `Authenticate with the password of "${addon.service}", or with its token for this add-on`,
  });
}

function configOf({ api }: ApiRequest, addon: Addon): readonly { name: string; value: string }[] {
  return [...addon.config].flatMap(([name, value]) =>
    value === null ? [] : [{ name, value: api.localPeer.open(addon.id, name, value) }],
  );
}
