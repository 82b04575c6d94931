import { coversName } from '../../../src/lib/names/covers-name.ts';
import { PlatformError } from '../../../src/errors.ts';
import { domainResources, mustFindDomain } from '../../../src/api/routing/domain.ts';
import type { DomainResource } from '../../../src/api/routing/domain.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { domainEndpoints } from '../../../src/api/endpoints/domains.ts';
import { mustFindCert } from '../../../src/api/certificates/sni-endpoint.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { mustNotTakeDomain } from '../../../src/ledger/zones/must-not-be-reserved.ts';

export const domainRoutes = [
  route(domainEndpoints.list, list),
  route(domainEndpoints.create, create),
  route(domainEndpoints.info, (request) => ok(mustFind(request, request.param('domain')))),
  route(domainEndpoints.update, update),
  route(domainEndpoints.destroy, remove),
];

/** Python's `heroku3` sorts by `domain`, the former name of `hostname`. */
function list(request: ApiRequest): Reply<readonly DomainResource[]> {
  const rows = domainsOf(request).map((each) => ({ ...each, domain: each.hostname, resource: each }));
  return request.list(rows, ['hostname', 'id', 'domain'], ({ resource }) => resource);
}

async function create(
  request: ApiRequest,
  { hostname, sni_endpoint: endpoint = null }: BodyOf<typeof domainEndpoints.create>,
): Promise<Reply<DomainResource>> {
  mustNotTakeDomain(request.view(), request.caller, hostname, request.api.hostDomain);
  await request.command({
    type: 'domain.add',
    app: request.app().id,
    hostname,
    domain: request.freshId('domain'),
    cert: endpoint === null ? null : mustFindCert(request.app(), endpoint).id,
  });
  return created(mustFind(request, hostname));
}

async function update(
  request: ApiRequest,
  { sni_endpoint: endpoint }: BodyOf<typeof domainEndpoints.update>,
): Promise<Reply<DomainResource>> {
  const { hostname, kind } = mustFind(request, request.param('domain'));
  const cert = endpoint === null ? null : mustFindCert(request.app(), endpoint);
  if (kind === 'custom') {
    await request.command({ type: 'domain.update', app: request.app().id, hostname, cert: cert?.id ?? null });
  } else if (cert !== null && !cert.facts.names.some((name) => coversName(name, hostname))) {
    const found = "the certificate does not cover the app's default domain";
    throw new PlatformError('invalid_params', `Cannot serve "${hostname}" with "${cert.name}": ${found}`);
  }
  // The default domain needs no write: it is served with any matching certificate.
  return ok(mustFind(request, hostname));
}

async function remove(request: ApiRequest): Promise<Reply<DomainResource>> {
  const domain = mustFind(request, request.param('domain'));
  if (domain.kind === 'heroku') {
    throw new PlatformError(
      'invalid_params',
      `Cannot remove "${domain.hostname}": it is the app's default domain`,
      {
        hint: 'To change it, use `kith apps:rename NEWNAME -a APP`',
      },
    );
  }
  await request.command({ type: 'domain.remove', app: request.app().id, hostname: domain.hostname });
  return ok(domain);
}

function domainsOf(request: ApiRequest): readonly DomainResource[] {
  const app = request.app();
  return domainResources(app, request.api.webUrl(app), Date.now(), request.view());
}

/** Presents only the wanted domain, because an app may have thousands. */
function mustFind(request: ApiRequest, idOrHostname: string): DomainResource {
  const app = request.app();
  const wanted = idOrHostname.toLowerCase();
  const found = app.domains.get(wanted) ?? app.domains.values().find(({ domain }) => domain === wanted);
  const custom = found === undefined ? [] : [found];
  const domains = domainResources(app, request.api.webUrl(app), Date.now(), request.view(), custom);
  return mustFindDomain(domains, idOrHostname);
}
