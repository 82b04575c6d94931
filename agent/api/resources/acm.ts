import { PlatformError } from '../../../src/errors.ts';
import { acmEndpoints } from '../../../src/api/endpoints/sni-endpoints.ts';
import type { AppResource } from '../../../src/api/app.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { presentApp } from './apps.ts';

/** Automated certificate management. Progress is reported on the app's domains. */
export const acmRoutes = [
  route(acmEndpoints.info, (request) => ok(presentApp(request, request.app()))),
  route(acmEndpoints.enable, (request) => turn(request, true)),
  route(acmEndpoints.refresh, refresh),
  route(acmEndpoints.disable, (request) => turn(request, false)),
];

async function turn(request: ApiRequest, on: boolean): Promise<Reply<AppResource>> {
  const { id, acm } = request.app();
  if (acm.on !== on) await request.command({ type: 'acm.set', app: id, on });
  return ok(presentApp(request, request.app()));
}

/** Retries failed orders. */
async function refresh(request: ApiRequest): Promise<Reply<AppResource>> {
  const { id, name, acm } = request.app();
  if (!acm.on) {
    throw new PlatformError(
      'invalid_params',
      `Cannot refresh the certificates of "${name}": automatic certificates are disabled`,
      { hint: 'Enable them: kith certs:auto:enable -a APP' },
    );
  }
  await request.command({ type: 'acm.set', app: id, on: true });
  return ok(presentApp(request, request.app()));
}
