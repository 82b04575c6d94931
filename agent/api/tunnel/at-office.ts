import { siteTunnelEndpoints, type TunnelResource } from '../../../src/api/endpoints/site-tunnels.ts';
import { entryOf, type Entry } from '../../../src/api/people/grant.ts';
import { PlatformError } from '../../../src/errors.ts';
import { mustFindSite } from '../../../src/ledger/sites/links.ts';
import type { Link } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { PERMISSIONS } from '../../../src/rights.ts';
import { tunnelService, type OfficeUser } from '../../../src/sites/tunnel/tunnel-service.ts';
import { created, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const siteTunnelRoutes = [
  route(siteTunnelEndpoints.toHosts, (request) => open(request, { app: null, permissions: [] }, [])),
  route(siteTunnelEndpoints.toApp, (request) => {
    const app = request.app();
    const permissions = PERMISSIONS.filter((each) => request.isAllowed(each, app));
    return open(
      request,
      { app: app.id, appName: app.name, permissions },
      permissions.map((each) => request.grant(each)),
    );
  }),
];

/** The tunnel closes when the caller loses any of the rights that the site was told about. */
async function open(
  { api, caller, params, baseUrl }: ApiRequest,
  rights: Pick<OfficeUser, 'app' | 'appName' | 'permissions'>,
  grants: readonly Entry[],
): Promise<Reply<TunnelResource>> {
  const site = mustTakeCommands(api.localPeer.view(), params.site ?? '');
  const isAdmin = caller.role === 'admin';
  const held: readonly Entry[] = isAdmin
    ? [{ ...entryOf(api.localPeer.view(), caller), needsAdmin: true }]
    : grants;
  using opening = new DisposableStack();
  const ended = AbortSignal.any(held.map((grant) => opening.use(api.openStreams.watch(grant)).signal));
  const user = { ...rights, isAdmin, user: caller.user, scopes: caller.scopes };
  const { channel } = await api.siteLinks.open(site.id, tunnelService, user, ended);
  if (!channel.closed) {
    const watches = opening.move();
    channel.once('close', () => watches.dispose());
  }
  const secret = api.attachSessions.open({ stream: channel, hasTty: false, endsInput: false, ended });
  return created({ url: `${baseUrl}/kith/attach/${secret}` });
}

export function mustTakeCommands(view: View, name: string): Link {
  const site = mustFindSite(view, name);
  if (site.purpose !== 'apps')
    throw new PlatformError(
      'forbidden',
      `The site "${site.name}" takes no commands, because it is not linked for apps`,
      {
        hint: 'Run the command on its box',
      },
    );
  return site;
}
