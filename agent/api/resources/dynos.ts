import assert from 'node:assert/strict';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { ProcessType } from '../../../src/ids.ts';
import { dynoNotFound, findDynos } from '../../../src/api/dynos/dyno.ts';
import type { RunningDyno, DynoResource } from '../../../src/api/dynos/dyno.ts';
import { mustFindProcessType, processTypes } from '../../../src/api/dynos/formation.ts';
import { dynoEndpoints } from '../../../src/api/endpoints/dynos.ts';
import { accepted, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { listedDynos } from '../../../src/api/dynos/autosleep.ts';
import { canaryIndexes } from '../../../src/ledger/traffic/canary-dynos.ts';
import { isFollowerIndex } from '../../../src/ledger/volumes/roles.ts';
import { shownDynos } from '../../../src/peer/dynos/shown-dynos.ts';
import type { Empty } from '../../../src/api/endpoint.ts';

export const dynoRoutes = [
  route(dynoEndpoints.list, list),
  route(dynoEndpoints.info, show),
  route(dynoEndpoints.restartAll, (request) => restart(request, request.app(), null, null)),
  route(dynoEndpoints.restart, restartDyno),
  route(dynoEndpoints.restartType, restartType),
  route(dynoEndpoints.stop, stopDyno),
  route(dynoEndpoints.stopType, stopType),
];

function list(request: ApiRequest): Reply<readonly DynoResource[]> {
  const app = request.app();
  const view = request.view();
  const dynos = shownDynos(view, app, request.peers(), dynosOf(request, app));
  return request.list(dynos, ['name', 'id', 'updated_at']);
}

function show(request: ApiRequest): Reply<DynoResource> {
  const app = request.app();
  const dyno = findDynos(dynosOf(request, app), request.param('dyno')).at(-1);
  if (dyno === undefined) throw dynoNotFound(app, request.param('dyno'));
  const [shown] = shownDynos(request.view(), app, request.peers(), [dyno]);
  assert(shown !== undefined);
  return ok(shown);
}

/** Restarts a dyno, even one that is not currently running. Heroku's clients also pass a process type here. */
async function restartDyno(request: ApiRequest): Promise<Reply<Empty>> {
  const app = request.app();
  const name = request.param('dyno');
  const slot = slotOf(request, app, name);
  if (slot !== null) return restart(request, app, slot.type, slot.index);
  if (processTypes(app).some((type) => type === name))
    return restart(request, app, name as ProcessType, null);
  return stopDyno(request);
}

function restartType(request: ApiRequest): Promise<Reply<Empty>> {
  const app = request.app();
  return restart(request, app, mustFindProcessType(app, request.param('type')), null);
}

async function restart(
  request: ApiRequest,
  app: App,
  process: ProcessType | null,
  index: number | null,
): Promise<Reply<Empty>> {
  await request.command({ type: 'formation.restart', app: app.id, process, index });
  return accepted({});
}

async function stopDyno(request: ApiRequest): Promise<Reply<Empty>> {
  const app = request.app();
  const name = request.param('dyno');
  await stopEach(request, app, findDynos(dynosOf(request, app), name), name);
  return accepted({});
}

async function stopType(request: ApiRequest): Promise<Reply<Empty>> {
  const app = request.app();
  const type = request.param('type');
  const dynos = dynosOf(request, app).filter((dyno) => dyno.type === type);
  // A process type without dynos is not an error, but an unknown type is.
  if (dynos.length === 0) mustFindProcessType(app, type);
  else await stopEach(request, app, dynos, type);
  return accepted({});
}

async function stopEach(
  request: ApiRequest,
  app: App,
  dynos: readonly RunningDyno[],
  asked: string,
): Promise<void> {
  if (dynos.length === 0) throw dynoNotFound(app, asked);
  for (const name of new Set(dynos.map((dyno) => dyno.name)))
    await request.api.localPeer.stopDyno(app.id, name);
}

/** The formation slot for a dyno name (`web.1`) or id. Null for a one-off dyno. */
function slotOf(
  request: ApiRequest,
  app: App,
  idOrName: string,
): { readonly type: ProcessType; readonly index: number } | null {
  const running = findDynos(dynosOf(request, app), idOrName).at(-1);
  const name = running?.name ?? idOrName;
  const [, type = '', digits = ''] = /^(.+)\.([1-9]\d{0,4})$/.exec(name) ?? [];
  const entry = [...app.formation.values()].find((each) => each.type === type);
  const index = Number(digits);
  return entry === undefined ||
    (index > entry.quantity &&
      !canaryIndexes(app, type).includes(index) &&
      !isFollowerIndex(app, type, index)) ||
    running?.index === null
    ? null
    : { type: entry.type, index };
}

function dynosOf({ api }: ApiRequest, app: App): readonly RunningDyno[] {
  return listedDynos(app, api.localPeer.peers());
}
