import { forwardEndpoints } from '../../../src/api/endpoints/forwards.ts';
import { route } from '../router.ts';

export const forwardRoutes = [
  route(forwardEndpoints.toDyno, async (request, { ports }) =>
    (await import('./open-forward.ts')).forwardToDyno(request, ports),
  ),
  route(forwardEndpoints.toAddon, async (request) =>
    (await import('./open-forward.ts')).forwardToAddon(request),
  ),
];
