import { mustFindAppFor } from '../../../src/api/access.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { volumeEndpoints } from '../../../src/api/endpoints/volumes.ts';
import { shareId, sharesAround, volumeShareResource } from '../../../src/api/data/volume-share.ts';
import type { VolumeShareResource } from '../../../src/api/data/volume-share.ts';
import { mustFindVolume, mustNotBeLost } from '../../../src/api/data/volume.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { AppShare } from '../../../src/ledger/volumes/shares.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { afterWaysChanged } from './privileges.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';

export const volumeShareRoutes = [
  route(volumeEndpoints.shares, (request) => {
    const view = request.view();
    return ok(sharesAround(view, request.app()).map((each) => volumeShareResource(view, each)));
  }),
  route(volumeEndpoints.share, share),
  route(volumeEndpoints.unshare, unshare),
];

/** Without Docker, each dyno is another user, and mounts cannot be nested or read-only. */
export function mustSuitShares(request: ApiRequest, peer: PeerId, what: string): void {
  const facts = request.peers().find((each) => each.peer === peer)?.facts;
  if (facts == null || facts.runtime === 'docker') return;
  throw new PlatformError(
    'conflict',
    `${what}: shared volumes need Docker, and "${facts.name}" does not use it`,
    {
      hint: 'See `kith peers` and `kith help volumes:move`',
    },
  );
}

async function share(
  request: ApiRequest,
  body: BodyOf<typeof volumeEndpoints.share>,
): Promise<Reply<VolumeShareResource>> {
  const { type, path, read_only } = body;
  const owner = request.app();
  const volume = mustFindVolume(owner, request.param('volume'));
  const app = body.app == null ? owner : mustFindAppFor(request.view(), request.caller, body.app);
  request.mustBeAllowed('operate', app);
  mustNotBeLost(request.view(), owner, volume);
  const what = `Cannot share volume "${volume.name}"`;
  mustSuitShares(request, writerOf(volume), what);
  mustStrandNoFiles(request.view(), request.peers(), { app, type }, writerOf(volume), what);
  const before = request.view();
  const from = { owner: owner.id, volume: volume.id, isReadOnly: read_only ?? false };
  await request.command({ type: 'volume.share', app: app.id, process: type, path, from });
  const resource = volumeShareResource(request.view(), mustFindShare(request, shareId({ app, type, path })));
  return created({ ...resource, ...(await afterWaysChanged(request, before, app, type)) });
}

/** Either side may end a share. */
async function unshare(request: ApiRequest): Promise<Reply<VolumeShareResource>> {
  const found = mustFindShare(request, request.param('share'));
  const before = request.view();
  const resource = volumeShareResource(before, found);
  const { app, type, path } = found;
  await request.command({ type: 'volume.share', app: app.id, process: type, path, from: null });
  await afterWaysChanged(request, before, app, type);
  return ok(resource);
}

function mustFindShare(request: ApiRequest, id: string): AppShare {
  const found = sharesAround(request.view(), request.app()).find((each) => shareId(each) === id);
  if (found !== undefined) return found;
  throw notFound(
    'volume_share',
    "Couldn't find that shared volume.",
    'List shared volumes with `kith volumes -a APP`',
  );
}
