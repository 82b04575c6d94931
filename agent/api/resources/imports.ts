import type { BodyOf } from '../../../src/api/endpoint.ts';
import { importEndpoints } from '../../../src/api/endpoints/imports.ts';
import { importResource } from '../../../src/api/import.ts';
import type { ImportResource } from '../../../src/api/import.ts';
import { notFound } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { importedReleasesOf } from '../../../src/ledger/imports/decide-import.ts';
import type { ImportRecord } from '../../../src/ledger/imports/import-types.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const importRoutes = [
  route(importEndpoints.list, list),
  route(importEndpoints.info, info),
  route(importEndpoints.set, set),
  route(importEndpoints.progress, (request) => {
    const app = request.app();
    return ok({ progress: request.api.localPeer.open(app.id, PROGRESS_KEY, mustImport(app).progress) });
  }),
  route(importEndpoints.releases, (request) => ok(importedReleasesOf(request.app()))),
  route(importEndpoints.addReleases, async (request, { releases }) => {
    await request.command({ type: 'import.releases', app: request.app().id, releases });
    return created({});
  }),
];

const PROGRESS_KEY = 'import progress';

function list(request: ApiRequest): Reply<readonly ImportResource[]> {
  const apps = request.visibleApps();
  return ok(apps.flatMap((app) => (app.imported === null ? [] : [importResource(app, app.imported)])));
}

function info(request: ApiRequest): Reply<ImportResource> {
  const app = request.app();
  return ok(importResource(app, mustImport(app)));
}

async function set(
  request: ApiRequest,
  { replaces, ...body }: BodyOf<typeof importEndpoints.set>,
): Promise<Reply<ImportResource>> {
  const app = request.app().id;
  const progress = request.api.localPeer.seal(app, PROGRESS_KEY, body.progress);
  const author = request.caller.role === 'admin' ? null : request.caller.user;
  await request.command({
    type: 'import.set',
    app,
    record: { ...body, progress, author },
    replaces: replaces ?? null,
  });
  return info(request);
}

function mustImport({ name, imported }: App): ImportRecord {
  if (imported !== null) return imported;
  throw notFound('import', `"${name}" was not imported`, 'See `kith help import`');
}
