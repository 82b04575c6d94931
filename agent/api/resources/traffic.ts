import { trafficEndpoints } from '../../../src/api/endpoints/traffic.ts';
import { mustFindRelease } from '../../../src/api/deploys/release.ts';
import { trafficResource } from '../../../src/api/deploys/traffic.ts';
import type { TrafficResource } from '../../../src/api/deploys/traffic.ts';
import type { TrafficCommand } from '../../../src/ledger/traffic/traffic-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const trafficRoutes = [
  route(trafficEndpoints.info, (request) => ok(trafficResource(request.app()))),
  route(trafficEndpoints.setCanary, (request, { release: name, percent }) => {
    const app = request.app();
    const release = name === 'next' ? null : mustFindRelease(app, name).id;
    return change(request, { type: 'canary.set', app: app.id, release, percent });
  }),
  route(trafficEndpoints.promote, (request) =>
    change(request, { type: 'canary.promote', app: request.app().id }),
  ),
  route(trafficEndpoints.abort, (request) =>
    change(request, { type: 'canary.abort', app: request.app().id }),
  ),
  route(trafficEndpoints.setRedirect, (request, { port = null }) =>
    change(request, { type: 'redirect.set', app: request.app().id, redirect: { port } }),
  ),
  route(trafficEndpoints.removeRedirect, (request) =>
    change(request, { type: 'redirect.set', app: request.app().id, redirect: null }),
  ),
  route(trafficEndpoints.setHsts, (request, { seconds, subdomains = false, preload = false }) =>
    change(request, {
      type: 'hsts.set',
      app: request.app().id,
      hsts: { seconds, subdomains, preload },
    }),
  ),
  route(trafficEndpoints.removeHsts, (request) =>
    change(request, { type: 'hsts.set', app: request.app().id, hsts: null }),
  ),
];

async function change(request: ApiRequest, command: TrafficCommand): Promise<Reply<TrafficResource>> {
  await request.command(command);
  return ok(trafficResource(request.app()));
}
