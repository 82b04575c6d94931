import { mustFindRelease } from '../../../src/api/deploys/release.ts';
import { lookAtSteadiness, type SteadinessResource } from '../../../src/api/deploys/steadiness.ts';
import { canaryResource } from '../../../src/api/deploys/traffic.ts';
import { listedDynos } from '../../../src/api/dynos/autosleep.ts';
import { formationResource, processTypes } from '../../../src/api/dynos/formation.ts';
import { releaseEndpoints, steadinessQuery } from '../../../src/api/endpoints/releases.ts';
import { releaseUuid } from '../../../src/lib/names/uuids.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { STEADY_MS } from '../../../src/outcomes/limits.ts';
import { outcomeOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import { shownDynos } from '../../../src/peer/dynos/shown-dynos.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

/** A wait that was forgotten begins again, which costs it only time. */
const WATCHES_MAX = 200;

export const steadinessRoutes = [route(releaseEndpoints.steadiness, look)];

function look(request: ApiRequest): Reply<SteadinessResource> {
  const { config, steadyWatches: watches } = request.api;
  const { wait, type, seconds } = parseParams(steadinessQuery, request.query());
  const [app, peers] = [request.app(), request.peers()];
  const release = mustFindRelease(app, request.param('release'));
  const canary = canaryResource(app);
  const key = `${app.id}/${release.id}/${wait}`;
  const watch = watches.get(key) ?? new Map();
  if (wait !== undefined) {
    // The map's order is that of the last use.
    watches.delete(key);
    watches.set(key, watch);
    for (const old of [...watches.keys()].slice(0, -WATCHES_MAX)) watches.delete(old);
  }
  const sight = {
    release: { id: releaseUuid(release.id), outcome: outcomeOf(app, release) },
    formation: processTypes(app).map((each) => ({
      ...formationResource(app, each),
      ...(canary && { canary }),
    })),
    dynos: shownDynos(request.view(), app, peers, listedDynos(app, peers)),
    type,
    steadyMs: seconds === undefined ? (config?.steadyMs ?? STEADY_MS) : seconds * 1_000,
    isPatient: app.group !== null,
    wallMs: Date.now(),
  };
  return ok(lookAtSteadiness(watch, sight, performance.now()));
}
