import { portOf } from '../../../src/lib/outside/ip-address.ts';
import { DRAIN_URL_KEY, hideSecrets, parseLogDrainUrl } from '../../../src/lib/names/log-drain-url.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { LogDrainId } from '../../../src/ids.ts';
import { isInScope } from '../../../src/api/people/scopes.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { logDrainEndpoints } from '../../../src/api/endpoints/log-drains.ts';
import { logDrainResource, mustFindLogDrain } from '../../../src/api/monitoring/log-drain.ts';
import type { LogDrainResource, OpenLogDrain } from '../../../src/api/monitoring/log-drain.ts';
import type { Place } from '../../../src/place.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { mustLeadOutside } from '../must-lead-outside.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const logDrainRoutes = [
  route(logDrainEndpoints.list, list),
  route(logDrainEndpoints.create, create),
  route(logDrainEndpoints.info, (request) => ok(shown(request, found(request)))),
  route(logDrainEndpoints.update, update),
  route(logDrainEndpoints.destroy, destroy),
];

function list(request: ApiRequest): Reply<readonly LogDrainResource[]> {
  const drains = drainsOf(request).map((drain) => shown(request, drain));
  return request.list(drains, ['url', 'id']);
}

async function create(
  request: ApiRequest,
  { url }: BodyOf<typeof logDrainEndpoints.create>,
): Promise<Reply<LogDrainResource>> {
  const drain = request.freshId('drain') as LogDrainId;
  const token = `d.${request.freshId('drain token')}`;
  mustBeNew(request, drain, url);
  await mustLeadOutside(request, placeOf(url));
  const sealed = request.api.localPeer.seal(request.app().id, DRAIN_URL_KEY, url);
  await request.command({
    type: 'drain.add',
    app: request.app().id,
    drain,
    token,
    url: sealed,
    addon: null,
  });
  return created(shown(request, mustFindLogDrain(drainsOf(request), drain)));
}

async function update(
  request: ApiRequest,
  { url }: BodyOf<typeof logDrainEndpoints.update>,
): Promise<Reply<LogDrainResource>> {
  const { drain } = ownFound(request);
  mustBeNew(request, drain.id, url);
  await mustLeadOutside(request, placeOf(url));
  const sealed = request.api.localPeer.seal(request.app().id, DRAIN_URL_KEY, url);
  await request.command({ type: 'drain.set', app: request.app().id, drain: drain.id, url: sealed });
  return ok(shown(request, mustFindLogDrain(drainsOf(request), drain.id)));
}

async function destroy(request: ApiRequest): Promise<Reply<LogDrainResource>> {
  const drain = ownFound(request);
  const resource = shown(request, drain);
  await request.command({ type: 'drain.remove', app: request.app().id, drain: drain.drain.id });
  return ok(resource);
}

/** Rejects duplicate URLs. The home peer compares sealed URLs, so it misses those sealed under an older data key. */
function mustBeNew(request: ApiRequest, id: LogDrainId, url: string): void {
  const isTaken = drainsOf(request).some(
    ({ drain, url: other }) => drain.id !== id && drain.addon === null && other === url,
  );
  if (isTaken) throw new PlatformError('invalid_params', 'Url has already been taken.');
}

function placeOf(text: string): Place {
  const target = parseLogDrainUrl(text);
  if (target.via === 'syslog') return target;
  const url = new URL(target.url);
  return { host: url.hostname, port: portOf(url) };
}

function found(request: ApiRequest): OpenLogDrain {
  return mustFindLogDrain(drainsOf(request), request.param('drain'));
}

/** Finds the log drain in the path, and throws if it belongs to an add-on. */
function ownFound(request: ApiRequest): OpenLogDrain {
  const drain = found(request);
  if (drain.drain.addon === null) return drain;
  const { name } = shown(request, drain).addon ?? { name: '' };
  throw new PlatformError(
    'forbidden',
    `Cannot change the log drain "${drain.drain.token}": it belongs to the add-on "${name}"`,
    {
      hint: `To remove it, destroy the add-on: \`kith addons:destroy ${name}\``,
    },
  );
}

function drainsOf(request: ApiRequest): readonly OpenLogDrain[] {
  const app = request.app();
  const { localPeer } = request.api;
  return [...app.drains.values()].map((drain) => ({
    drain,
    url: localPeer.open(app.id, DRAIN_URL_KEY, drain.url),
  }));
}

/** Hides secrets in the URL, unless the caller may read the app's config vars. */
function shown(request: ApiRequest, { drain, url }: OpenLogDrain): LogDrainResource {
  const app = request.app();
  const { caller } = request;
  const seesConfig =
    request.isAllowed('deploy', app) &&
    isInScope(caller.scopes, { method: 'GET', scope: null, isProtected: true });
  const isExtended = request.searchParams().get('extended') === 'true';
  return logDrainResource(app, drain, seesConfig ? url : hideSecrets(url), isExtended);
}
