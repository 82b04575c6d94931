import { mustFindAddon } from '../../../src/api/addons/find-addon.ts';
import { keptCopyResource } from '../../../src/api/data/kept-copy.ts';
import { keptDataEndpoints } from '../../../src/api/endpoints/kept-data.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { type ApiRequest, ok } from '../api.ts';
import { route } from '../router.ts';
import { ownAddon } from './addon-data.ts';
import type { DiskCopy } from '../../../src/ledger/backups/copy-types.ts';

export const keptDataRoutes = [
  route(keptDataEndpoints.list, async (request) => {
    const { copies, silent } = await request.api.keptData.list({ all: false });
    return ok({ copies: copies.map((copy) => keptCopyResource(request.view(), copy)), silent_peers: silent });
  }),
  route(keptDataEndpoints.info, async (request) =>
    ok(keptCopyResource(request.view(), await mustFindCopy(request))),
  ),
  route(keptDataEndpoints.load, async (request, asked) => {
    const copy = await mustFindCopy(request);
    const view = request.view();
    const from = mustFindAddon(view, null, asked.addon);
    const into = ownAddon(request, 'operate', mustFindAddon(view, null, asked.into));
    // The original has newer writes, and another app's users must not get the data.
    if (into.id === from.id || into.app !== from.app || into.service !== from.service)
      throw new PlatformError(
        'invalid_params',
        `"${into.name}" is not another ${from.service} add-on of the same app`,
      );
    using watch = request.api.openStreams.watch(request.grant('operate', from.app));
    await request.api.keptData.load(copy, from, into, watch.signal);
    return ok(keptCopyResource(request.view(), copy));
  }),
  route(keptDataEndpoints.destroy, async (request) => {
    const copy = await mustFindCopy(request);
    await request.api.keptData.destroy(copy);
    return ok(keptCopyResource(request.view(), copy));
  }),
];

async function mustFindCopy(request: ApiRequest): Promise<DiskCopy> {
  const id = request.param('copy');
  const [copy] = (await request.api.keptData.list({ all: true, id })).copies;
  if (copy !== undefined) return copy;
  throw notFound('copy', `No running host has a kept copy "${id}"`, 'See `kith backups`');
}
