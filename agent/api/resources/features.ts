import { featureResource, featuresOf, mustFindFeature } from '../../../src/api/feature.ts';
import type { FeatureResource } from '../../../src/api/feature.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { featureEndpoints } from '../../../src/api/endpoints/features.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const featureRoutes = [
  route(featureEndpoints.list, list),
  route(featureEndpoints.info, show),
  route(featureEndpoints.update, update),
];

function list(request: ApiRequest): Reply<readonly FeatureResource[]> {
  const app = request.app();
  return request.list(
    featuresOf(app).map((feature) => featureResource(app, feature)),
    ['name', 'id'],
  );
}

function show(request: ApiRequest): Reply<FeatureResource> {
  const app = request.app();
  return ok(featureResource(app, mustFindFeature(app, request.param('feature'))));
}

async function update(
  request: ApiRequest,
  { enabled }: BodyOf<typeof featureEndpoints.update>,
): Promise<Reply<FeatureResource>> {
  const app = request.app();
  const feature = mustFindFeature(app, request.param('feature'));
  await request.command({ type: 'app.update', app: app.id, features: { [feature.name]: enabled } });
  return ok(featureResource(request.app(), feature));
}
