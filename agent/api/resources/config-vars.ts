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

export const configVarRoutes = [
  route(configVarEndpoints.show, (request) => ok(currentVars(request.api, request.app()))),
  route(configVarEndpoints.update, patch),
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

function currentVars(api: Api, app: App): ConfigVars {
  // Return the latest values, even if their release is still waiting for the release command.
  return clearText(api, app, app);
}

function clearText({ localPeer }: Api, app: App, from: Pick<Release, 'config'>): ConfigVars {
  return configVars(from, (key, value) => localPeer.open(app.id, key, value));
}
