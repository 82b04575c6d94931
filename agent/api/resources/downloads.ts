import { downloadEndpoints } from '../../../src/api/endpoints/downloads.ts';
import { created, ok } from '../api.ts';
import { expiredLink } from '../dashboard/download-links.ts';
import { route } from '../router.ts';

export const downloadRoutes = [
  route(downloadEndpoints.create, ({ api, caller, message }, body) =>
    created(api.downloadLinks.create(caller.user, { ...body, authorization: message.headers.authorization })),
  ),
  route(downloadEndpoints.info, (request) =>
    ok(request.api.downloadLinks.show(request.caller.user, request.param('download'))),
  ),
  // The dispatcher follows a valid link before it chooses a route.
  route(downloadEndpoints.file, () => {
    throw expiredLink();
  }),
];
