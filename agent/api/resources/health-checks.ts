import { healthCheckEndpoints } from '../../../src/api/endpoints/health-checks.ts';
import { healthChecksOf, healthChecksResource } from '../../../src/api/dynos/health-check.ts';
import type { HealthChecksResource } from '../../../src/api/dynos/health-check.ts';
import { toSetting } from '../../../src/ledger/health-checks/check-fields.ts';
import type { ProcessType } from '../../../src/ids.ts';
import type { CheckSetting } from '../../../src/ledger/health-checks/check-types.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const healthCheckRoutes = [
  route(healthCheckEndpoints.list, (request) => ok(healthChecksOf(request.app()))),
  route(healthCheckEndpoints.set, (request, { enabled, ...fields }) =>
    set(request, enabled === false ? 'off' : toSetting(fields)),
  ),
  route(healthCheckEndpoints.reset, (request) => set(request, null)),
];

async function set(request: ApiRequest, setting: CheckSetting | null): Promise<Reply<HealthChecksResource>> {
  const process = request.param('type');
  await request.command({ type: 'check.set', app: request.app().id, process, setting });
  return ok(healthChecksResource(request.app(), process as ProcessType));
}
