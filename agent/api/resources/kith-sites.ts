import { siteEndpoints } from '../../../src/api/endpoints/kith-sites.ts';
import { siteResource, type RemovedSiteResource, type SiteResource } from '../../../src/api/sites/site.ts';
import { varsKnownTo } from '../../../src/ledger/rollouts/rollout-secrets.ts';
import { linksOf, mustFindLink, mustFindSite } from '../../../src/ledger/sites/links.ts';
import type { Link } from '../../../src/ledger/sites/site-types.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { PlatformError } from '../../../src/errors.ts';
import { inviteSite } from './site-invites.ts';
import { mustBeReached } from '../../../src/api/sites/must-be-reached.ts';
import { rolloutResource } from '../../../src/api/sites/rollout.ts';

export const siteRoutes = [
  route(siteEndpoints.list, (request) => ok(linksOf(request.view()).map((link) => present(request, link)))),
  route(siteEndpoints.info, (request) =>
    ok(present(request, mustFindLink(request.view(), request.param('site')))),
  ),
  route(siteEndpoints.add, async (request, body) => {
    const { site, invite } = await inviteSite(request, body);
    return created({ ...present(request, mustFindSite(request.view(), site)), invite });
  }),
  route(siteEndpoints.overrule, overrule),
  route(siteEndpoints.remove, remove),
];

function present(request: ApiRequest, link: Link): SiteResource {
  return siteResource(request.view(), link, request.api.siteLinks, Date.now());
}

async function remove(request: ApiRequest): Promise<Reply<RemovedSiteResource>> {
  const site = present(request, mustFindLink(request.view(), request.param('site')));
  await request.command({ type: 'site.set', site: site.id, fields: { isEnded: true } });
  const hadApps = site.side === 'office' && site.purpose === 'apps' && site.state !== 'invited';
  return ok({ ...site, known_vars: hadApps ? varsKnownTo(request.view(), site.id) : [] });
}

async function overrule(request: ApiRequest): Promise<Reply<SiteResource>> {
  const link = mustFindSite(request.view(), request.param('site'));
  const { aheadAt } = request.api.siteLinks.contact(link.id);
  if (aheadAt === undefined)
    throw new PlatformError('conflict', `"${link.name}" has reported no order that needs to be overruled`);
  const { localPeer, siteLinks } = request.api;
  const view = request.view();
  mustBeReached(
    view,
    link,
    (subject) => rolloutResource(view, localPeer.peers(), siteLinks, subject).state === 'preparing',
  );
  await request.command({ type: 'site.set', site: link.id, fields: { overrules: aheadAt } });
  return ok(present(request, link));
}
