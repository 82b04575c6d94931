import { sourceEndpoints } from '../../../src/api/endpoints/builds.ts';
import type { SourceResource } from '../../../src/api/deploys/build.ts';
import type { Empty } from '../../../src/api/endpoint.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { withUpload } from '../read-upload.ts';

export const sourceRoutes = [
  route(sourceEndpoints.create, create),
  route(sourceEndpoints.put, put),
  route(sourceEndpoints.get, get),
];

function create(request: ApiRequest): Reply<SourceResource> {
  const { api, baseUrl, caller } = request;
  const url = `${baseUrl}/sources/${api.sources.open(caller.user, request.entry())}`;
  return created({ source_blob: { get_url: url, put_url: url } });
}

async function put(request: ApiRequest): Promise<Reply<Empty>> {
  const { api } = request;
  const secret = request.param('secret');
  using watch = api.openStreams.watch(api.sources.entryOf(secret));
  await withUpload(request, watch.signal, (body) => api.sources.put(secret, body));
  return ok({});
}

/** Continues even if access is revoked midway, because a build on another peer may be reading the archive. */
async function get(request: ApiRequest): Promise<null> {
  const archive = request.api.sources.read(request.param('secret'));
  await download(request, archive, { what: 'source', type: 'application/octet-stream' });
  return null;
}
