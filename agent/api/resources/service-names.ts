import { isAllowed, mustBeAllowed, mustFindAppFor } from '../../../src/api/access.ts';
import { liveApps } from '../../../src/api/app.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { serviceNameEndpoints } from '../../../src/api/endpoints/service-names.ts';
import { mustJoinableGroup, ownsGroupOf, serviceNamesResource } from '../../../src/api/service-names.ts';
import { PlatformError } from '../../../src/errors.ts';
import { FORMAT_WITH_GROUPS } from '../../../src/ledger/format.ts';
import type { AppGroup } from '../../../src/ledger/groups/group-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { mustHaveNewAgents } from './formation.ts';

export const serviceNameRoutes = [
  route(serviceNameEndpoints.listAll, (request) => {
    const [view, caller] = [request.view(), request.caller];
    const apps = liveApps(view).filter(
      (app) => app.group !== null && (isAllowed(caller, 'view', app) || ownsGroupOf(view, caller, app)),
    );
    return ok(apps.map(serviceNamesResource));
  }),
  route(serviceNameEndpoints.info, (request) => ok(serviceNamesResource(request.app()))),
  route(serviceNameEndpoints.set, join),
  route(serviceNameEndpoints.leave, leave),
];

async function join(request: ApiRequest, body: BodyOf<typeof serviceNameEndpoints.set>): Promise<Reply> {
  const id = mustJoinableGroup(request.view(), request.caller, request.app(), body.group);
  mustHaveNewAgents(request, 'service names', FORMAT_WITH_GROUPS);
  mustKeepRunning(request);
  const services = body.services.map(({ type, names, ports }) => ({
    type,
    names: [...new Set(names)],
    ports: [...new Set(ports)],
  }));
  return await write(request, { id, name: body.group, services });
}

async function leave(request: ApiRequest): Promise<Reply> {
  const app = mustFindAppFor(request.view(), request.caller, request.param('app'));
  if (!ownsGroupOf(request.view(), request.caller, app)) mustBeAllowed(request.caller, 'operate', app);
  return await write(request, null);
}

/** A group's dynos need Docker, so joining must not leave the app's dynos without a host. */
function mustKeepRunning(request: ApiRequest): void {
  const { name, formation } = request.app();
  if (formation.values().every(({ quantity }) => quantity === 0)) return;
  if (request.api.localPeer.peers().some(({ facts }) => facts?.runtime === 'docker')) return;
  throw new PlatformError('conflict', `Cannot add "${name}" to a group: no host runs dynos with Docker`, {
    hint: 'Add a host with Docker, or use `kith ports:open TYPE -a APP` instead',
  });
}

async function write(request: ApiRequest, group: AppGroup | null): Promise<Reply> {
  await request.command({ type: 'group.set', app: request.app().id, group });
  return ok(serviceNamesResource(request.app()));
}
