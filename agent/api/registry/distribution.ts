/*
 * The image registry under `/v2/`. A repository is `APP/TYPE`, and all repositories of an app share their blobs.
 *
 * 1. The client asks which layers the app has, on any peer (`agent/api/registry/app-blobs.ts`).
 * 2. It uploads the others to this peer's blob store. `agent/api/registry/pushes.ts` remembers their app.
 * 3. Its manifest becomes a `registry.tag` op that lists all the blobs. Now every peer can serve the image.
 * 4. `agent/api/registry/release-pushed.ts` repacks the layers for dynos, and releases them.
 */
import { distributionEndpoints as endpoints } from '../../../src/api/endpoints/registry.ts';
import { PlatformError } from '../../../src/errors.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route, type Route } from '../router.ts';
import { blobRoutes } from './blob-routes.ts';
import { manifestRoutes } from './manifest-routes.ts';
import { parseType, RegistryError, VERSION_HEADER } from './protocol.ts';

export const DISTRIBUTION_ROUTES: readonly Route[] = [
  route(endpoints.ping, () => ({ ...ok({}), headers: VERSION_HEADER })),
  route(endpoints.tags, listTags),
  route(endpoints.referrers, declineReferrers),
  ...blobRoutes,
  ...manifestRoutes,
];

function listTags(request: ApiRequest): Reply {
  const [app, type, query] = [request.app(), parseType(request.param('type')), request.searchParams()];
  const count = query.get('n');
  if (count !== null && !/^\d+$/.test(count))
    throw new PlatformError('bad_request', '"n" must be a whole number');
  const rest = [...app.imageTags.values()]
    .flatMap((each) => (each.type === type && each.tag > (query.get('last') ?? '') ? each.tag : []))
    .sort();
  const tags = rest.slice(0, Number(count ?? Infinity));
  const name = `${app.name}/${type}`;
  if (tags.length === 0 || tags.length === rest.length) return ok({ name, tags });
  return {
    ...ok({ name, tags }),
    headers: { Link: `</v2/${name}/tags/list?n=${count}&last=${tags.at(-1)}>; rel="next"` },
  };
}

/** After a 404, clients keep the list under a tag themselves, unless the code says that the repository is unknown. */
function declineReferrers(request: ApiRequest): never {
  const name = `${request.app().name}/${parseType(request.param('type'))}`;
  throw new RegistryError('UNSUPPORTED', `Cannot list referrers in "${name}"`, 'Use the tag sha256-DIGEST');
}
