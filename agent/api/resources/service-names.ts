import { mustFindAppFor, mayView } from '../../../src/api/access.ts';
import { liveApps } from '../../../src/api/app.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { serviceNameEndpoints } from '../../../src/api/endpoints/service-names.ts';
import {
  mustJoinableGroup,
  ownsGroupOf,
  serviceNamesResource,
} from '../../../src/api/routing/service-names.ts';
import type { ServiceNamesResource } from '../../../src/api/routing/service-names.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppGroup } from '../../../src/ledger/groups/group-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { mustNotAddNamesAsGuest, networkNamed } from '../../../src/api/routing/shared-networks.ts';
import { networksOf } from '../../../src/ledger/groups/networks-of.ts';

export const serviceNameRoutes = [
  route(serviceNameEndpoints.listAll, (request) => {
    const [view, caller] = [request.view(), request.caller];
    const apps = liveApps(view).filter(
      (app) => app.group !== null && (mayView(caller, app) || ownsGroupOf(view, caller, app)),
    );
    return ok(apps.map((app) => serviceNamesResource(view, app)));
  }),
  route(serviceNameEndpoints.info, (request) => ok(serviceNamesResource(request.view(), request.app()))),
  route(serviceNameEndpoints.set, join),
  route(serviceNameEndpoints.leave, leave),
];

async function join(
  request: ApiRequest,
  body: BodyOf<typeof serviceNameEndpoints.set>,
): Promise<Reply<ServiceNamesResource>> {
  const id = mustJoinableGroup(request.view(), request.caller, request.app(), body.group);
  mustKeepRunning(request);
  const services = body.services.map(({ type, names, ports }) => ({
    type,
    names: [...new Set(names)],
    ports: [...new Set(ports)],
  }));
  const group = { id, name: body.group, services, ...reachOf(request, body) };
  mustNotAddNamesAsGuest(request.view(), request.caller, request.app(), group);
  return await write(request, group);
}

function reachOf(
  request: ApiRequest,
  body: BodyOf<typeof serviceNameEndpoints.set>,
): Pick<AppGroup, 'isOpen' | 'networks'> {
  const [view, app] = [request.view(), request.app()];
  const [wasOpen, joined] = [app.group?.isOpen === true, networksOf(view, app).map(({ name }) => name)];
  const { open: isOpen = wasOpen, networks: names = joined } = body;
  const networks = [...new Set(names)].sort().map((name) => networkNamed(view, request.caller, app, name));
  return { ...(isOpen ? { isOpen } : {}), ...(networks.length === 0 ? {} : { networks }) };
}

async function leave(request: ApiRequest): Promise<Reply<ServiceNamesResource>> {
  const app = mustFindAppFor(request.view(), request.caller, request.param('app'));
  if (!ownsGroupOf(request.view(), request.caller, app)) request.mustBeAllowed('operate', app);
  return await write(request, null);
}

/** A group's dynos need Docker, so joining must not leave the app's dynos without a host. */
function mustKeepRunning(request: ApiRequest): void {
  const { name, formation } = request.app();
  if (formation.values().every(({ quantity }) => quantity === 0)) return;
  if (request.peers().some(({ facts }) => facts?.runtime === 'docker')) return;
  throw new PlatformError('conflict', `Cannot add "${name}" to a group: no host runs dynos with Docker`, {
    hint: 'Add a host with Docker, or use `kith ports:open TYPE -a APP` instead',
  });
}

async function write(request: ApiRequest, group: AppGroup | null): Promise<Reply<ServiceNamesResource>> {
  await request.command({ type: 'group.set', app: request.app().id, group });
  return ok(serviceNamesResource(request.view(), request.app()));
}
