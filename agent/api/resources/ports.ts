import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { InternalPort } from '../../../src/ledger/internal-ports/port-types.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { internalPortEndpoints } from '../../../src/api/endpoints/ports.ts';
import {
  mustFindInternalPort,
  internalPortResource,
  mustNotServeFollower,
  portsOf,
} from '../../../src/api/routing/internal-port.ts';
import type { InternalPortResource } from '../../../src/api/routing/internal-port.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const portRoutes = [
  route(internalPortEndpoints.listAll, (request) =>
    ok(request.visibleApps().flatMap((app) => allOf(request, app))),
  ),
  route(internalPortEndpoints.list, (request) => ok(allOf(request, request.app()))),
  route(internalPortEndpoints.open, open),
  route(internalPortEndpoints.close, close),
];

async function open(
  request: ApiRequest,
  { type, number }: BodyOf<typeof internalPortEndpoints.open>,
): Promise<Reply<InternalPortResource>> {
  const { id: app } = request.app();
  const before = portsOf(request.app()).find((port) => port.type === type)?.number;
  if (before !== undefined && before !== (number ?? before)) mustNotServeFollower(request.app(), type);
  await request.command({ type: 'port.open', app, process: type, number: number ?? null });
  return created(shown(request, request.app(), mustFindInternalPort(request.app(), type)));
}

async function close(request: ApiRequest): Promise<Reply<InternalPortResource>> {
  const app = request.app();
  const port = mustFindInternalPort(app, request.param('type'));
  mustNotServeFollower(app, port.type);
  const resource = shown(request, app, port);
  await request.command({ type: 'port.close', app: app.id, process: port.type });
  return ok(resource);
}

function allOf(request: ApiRequest, app: App): readonly InternalPortResource[] {
  return portsOf(app).map((port) => shown(request, app, port));
}

function shown(request: ApiRequest, app: App, port: InternalPort): InternalPortResource {
  return internalPortResource(app, port, request.peers());
}
