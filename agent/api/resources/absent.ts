import { notFound } from '../../../src/errors.ts';
import { absentEndpoints } from '../../../src/api/endpoints/absent.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

/**
 * Stubs for resources that Kith does not have. Heroku's clients fetch them alongside other data, so a 404 would break
 * commands such as `apps:info`.
 */
export const absentRoutes = [
  route(absentEndpoints.webhooks, noneOfApp),
  route(absentEndpoints.accountFeatures, () => ok([])),
  route(absentEndpoints.accountFeature, accountFeature),
  route(absentEndpoints.keys, () => ok([])),
];

function noneOfApp(request: ApiRequest): Reply<readonly never[]> {
  request.app();
  return ok([]);
}

/**
 * With this feature enabled, the Heroku CLI requests a pipeline's repository from us. Otherwise it would query a Heroku
 * service and send it our token.
 */
const REPOSITORIES_API = 'dashboard-repositories-api';

/** Accounts have no configurable features. Clients try this endpoint first to tell account and app features apart. */
function accountFeature(
  request: ApiRequest,
): Reply<{ readonly name: string; readonly enabled: boolean; readonly state: string }> {
  const name = request.param('feature');
  if (name === REPOSITORIES_API) return ok({ name, enabled: true, state: 'general' });
  throw notFound(
    'account_feature',
    `Couldn't find the account feature "${name}".`,
    'Features are set per app. Specify an app',
  );
}
