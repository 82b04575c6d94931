import { seesAllApps } from '../../../src/api/access.ts';
import { inventoryEndpoints } from '../../../src/api/endpoints/inventory.ts';
import { holdingsOf } from '../../../src/api/inventory/holdings.ts';
import { folderResource } from '../../../src/api/data/folder.ts';
import type {
  DataResource,
  DataSizeResource,
  PlannedSwitch,
} from '../../../src/api/inventory/inventory-types.ts';
import { inventoryOf, NO_APP, wholeInventory } from '../../../src/api/inventory/inventory.ts';
import type { Scene } from '../../../src/api/survival/app-losses.ts';
import { sceneOf } from '../../../src/api/survival/host-losses.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { serversOf } from './followers.ts';

export const inventoryRoutes = [
  route(inventoryEndpoints.list, (request) =>
    list(request, seesAllApps(request.caller) ? null : request.visibleApps()),
  ),
  route(inventoryEndpoints.ofApp, (request) => list(request, [request.app()])),
  route(inventoryEndpoints.sizes, async (request) =>
    ok([...(await request.api.dataSizes.of(holdingsOf(scene(request)))), ...folderSizes(request)]),
  ),
  route(inventoryEndpoints.spread, async (request) => ok(await spreadOf(request))),
];

export async function spreadOf(request: ApiRequest): Promise<readonly PlannedSwitch[]> {
  const { planSpread, volumesToMeasure } = await import('../../../src/data/protection/plan-spread.ts');
  const seen = scene(request);
  return planSpread(seen, await request.api.dataSizes.of(volumesToMeasure(seen)));
}

/** @param apps null for the whole cluster */
async function list(
  request: ApiRequest,
  apps: readonly App[] | null,
): Promise<Reply<readonly DataResource[]>> {
  const networks = await request.api.targetLookups.networks(request.view());
  const survey = { ...scene(request), networks, showsTargets: seesAllApps(request.caller) };
  return ok(apps === null ? wholeInventory(survey) : inventoryOf(survey, apps));
}

function scene(request: ApiRequest): Scene {
  return sceneOf(request.view(), request.peers(), serversOf(request), Date.now());
}

/** Measuring a host folder would wake its disk. */
function folderSizes(request: ApiRequest): readonly DataSizeResource[] {
  const view = request.view();
  return [...view.folders.keys()].flatMap((name) => {
    const { apps, last_backup: last } = folderResource(view, [], name);
    return last == null
      ? []
      : (apps.length > 0 ? apps : [NO_APP]).map(
          ({ id }) => ({ id: `${id}/${name}`, bytes: last.bytes, of: 'backup' }) as const,
        );
  });
}
