import { DYNO_SIZES } from '../../../src/dyno-sizes.ts';
import { dynoSizeResource } from '../../../src/api/dynos/dyno-sizes.ts';
import { findRegion, regionResource, stackResource, type RegionResource } from '../../../src/api/stack.ts';
import { STACKS } from '../../../src/stacks.ts';
import { catalogEndpoints } from '../../../src/api/endpoints/catalog.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { defaultStack } from '../../../src/deploys/stack/default-stack.ts';
import { dataDiskTrouble } from '../../../src/lib/limits/disk-need.ts';
import { notFound } from '../../../src/errors.ts';

/** Resources that do not depend on an app. */
export const catalogRoutes = [
  route(catalogEndpoints.health, health),
  route(catalogEndpoints.dynoSizes, () => ok(DYNO_SIZES.map(dynoSizeResource))),
  route(catalogEndpoints.stacks, ({ api: { localPeer } }) => {
    const preset = defaultStack(localPeer.view(), localPeer.peers());
    return ok(STACKS.map(({ name }) => stackResource(name, preset.name)));
  }),
  route(catalogEndpoints.regions, ({ api }) => ok([regionResource(api.localPeer.view().clusterName)])),
  route(catalogEndpoints.region, region),
];

function region(request: ApiRequest): Reply<RegionResource> {
  const found = findRegion(request.param('region'));
  if (found !== undefined) return ok({ ...regionResource(request.view().clusterName), ...found });
  throw notFound('region', `Couldn't find the region "${request.param('region')}".`);
}

/** Returns 503 if this peer is no longer in its cluster or cannot write, so that clients choose another peer. */
function health({
  api: { localPeer },
}: ApiRequest): Reply<{ readonly ok: boolean; readonly fault?: string }> {
  const isOut =
    localPeer.twins().copyOf !== null || localPeer.view().members.get(localPeer.self)?.state === 'removed';
  const disk = localPeer.peers().find(({ peer }) => peer === localPeer.self)?.facts?.disk;
  if (!isOut && dataDiskTrouble(disk) === null) return ok({ ok: true });
  return { status: 503, body: { ok: false, fault: isOut ? 'removed' : 'disk' } };
}
