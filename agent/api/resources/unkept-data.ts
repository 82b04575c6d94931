import { endedResources, unkeptResources } from '../../../src/api/data/unkept.ts';
import { volumeEndpoints } from '../../../src/api/endpoints/volumes.ts';
import { ok, type ApiRequest } from '../api.ts';
import { route } from '../router.ts';
import { z } from 'zod';
import type { EndedDataResource } from '../../../src/api/data/ended-data.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { newestReleases } from '../../../src/ledger/releases/release-history.ts';
import { withMoving } from '../../../src/outcomes/declared-files.ts';
import { hostOfPreviousRelease } from '../../../src/previous-release.ts';

export const unkeptRoutes = [
  route(volumeEndpoints.unkept, async (request) => {
    const found = await request.api.unkept.look(request.app().id);
    return ok(unkeptResources(request.app(), withMoving(request.view(), request.peers(), found)));
  }),
  route(volumeEndpoints.ended, async (request) => {
    const app = request.app();
    const { seconds } = parseParams(
      z.object({ seconds: z.coerce.number().min(0).optional() }),
      request.query(),
    );
    const sinceRelease = Date.now() - (newestReleases(app).next().value?.createdAt ?? 0);
    return ok(await endedDataOf(request, app, seconds === undefined ? sinceRelease : seconds * 1_000));
  }),
  route(volumeEndpoints.keep, async (request, body) =>
    (await import('./keep-data.ts')).keepData(request, body),
  ),
];

/** What happens to the data of the dynos that ran `agoMs` ago. */
export async function endedDataOf(
  request: ApiRequest,
  app: App,
  agoMs: number,
  type?: string,
): Promise<readonly EndedDataResource[]> {
  const fates = await request.api.unkept.fates(app.id, Math.max(0, agoMs));
  if (fates.length === 0 || hostOfPreviousRelease(request.peers()) !== undefined)
    return endedResources(app, fates, type);
  const { withoutDeclared } = await import('./declared-fates.ts');
  return endedResources(app, withoutDeclared(request.view(), request.peers(), app, fates), type);
}
