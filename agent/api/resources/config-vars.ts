import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import { checkConfigSize, configVars } from '../../../src/api/config-vars.ts';
import type { ConfigVars } from '../../../src/api/config-vars.ts';
import { mustFindRelease } from '../../../src/api/deploys/release.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { configVarEndpoints } from '../../../src/api/endpoints/config-vars.ts';
import { checkHttp2Setting } from '../../../src/network/routing/http2/setting.ts';
import { ok } from '../api.ts';
import type { Api, ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { unusedChanges, type ConfigInUseResource } from '../../../src/api/deploys/config-in-use.ts';
import { releaseUuid } from '../../../src/lib/names/uuids.ts';
import { readyFallback } from '../../../src/ledger/outcomes/fallback.ts';
import { runningConfig } from '../../../src/ledger/traffic/addon-changes.ts';
import { canaryRelease } from '../../../src/ledger/traffic/canary-dynos.ts';
import { liveDynos } from '../../../src/lib/reports/live-dynos.ts';
import { withoutStandbys } from '../../../src/outcomes/serving-dynos.ts';

export const configVarRoutes = [
  route(configVarEndpoints.show, (request) => ok(currentVars(request.api, request.app()))),
  route(configVarEndpoints.update, patch),
  route(configVarEndpoints.inUse, inUse),
  route(configVarEndpoints.ofRelease, (request) => {
    const app = request.app();
    return ok(clearText(request.api, app, mustFindRelease(app, request.param('release'))));
  }),
];

async function patch(
  request: ApiRequest,
  changes: BodyOf<typeof configVarEndpoints.update>,
): Promise<Reply<ConfigVars>> {
  const { api } = request;
  const app = request.app();
  checkConfigSize(currentVars(api, app), changes);
  checkHttp2Setting(changes);
  const sealed = Object.entries(changes).map(
    ([key, value]) => [key, value === null ? null : api.localPeer.seal(app.id, key, value)] as const,
  );
  if (sealed.length > 0) {
    await request.command({ type: 'config.patch', app: app.id, config: Object.fromEntries(sealed) });
  }
  return ok(currentVars(api, request.app()));
}

function inUse(request: ApiRequest): Reply<ConfigInUseResource> {
  const { api } = request;
  const app = request.app();
  const varsOf = (each: Release): ConfigVars => clearText(api, app, { config: runningConfig(app, each) });
  const [release, canary] = [servingRelease(request, app), canaryRelease(app)];
  const vars = varsOf(release);
  return ok({
    release: { id: releaseUuid(release.id), version: release.number, label: release.label },
    vars,
    unused: unusedChanges(currentVars(api, app), canary === undefined ? [vars] : [vars, varsOf(canary)]),
  });
}

/** A new release is current at once, but its fallback serves until new web dynos take over. */
function servingRelease(request: ApiRequest, app: App): Release {
  const fallback = readyFallback(app);
  const web = liveDynos(app, request.peers()).filter(({ type }) => type === 'web');
  const serves = withoutStandbys(request.view(), app, web).some(
    ({ release, phase }) => phase === 'up' && release === fallback?.id,
  );
  return fallback !== undefined && serves ? fallback : mustFindRelease(app, 'current');
}

function currentVars(api: Api, app: App): ConfigVars {
  // Return the latest values, even if their release is still waiting for the release command.
  return clearText(api, app, app);
}

function clearText({ localPeer }: Api, app: App, from: Pick<Release, 'config'>): ConfigVars {
  return configVars(from, (key, value) => localPeer.open(app.id, key, value));
}
