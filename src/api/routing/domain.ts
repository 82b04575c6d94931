import { notFound } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Domain } from '../../ledger/domains/domain-types.ts';
import type { View } from '../../ledger/view.ts';
import { hookRefusal } from '../../ledger/zones/must-not-be-reserved.ts';
import { acmChangedAt, acmStanding, type AcmStanding, type AcmStatus } from '../certificates/acm.ts';
import { appRef, type AppRef } from '../app.ts';
import { uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type DomainResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly hostname: string;
  readonly kind: 'heroku' | 'custom';
  readonly cname: string | null;
  /** There is no provisioning step: a domain is served as soon as it is added. */
  readonly status: 'none';
  /** The assigned certificate. If null, any matching certificate of the app is used. */
  readonly sni_endpoint: { readonly id: string; readonly name: string } | null;
  readonly acm_status: AcmStatus | null;
  /** Why an order fails, or which uploaded certificate is in use. */
  readonly acm_status_reason: string | null;
  readonly created_at: string;
  readonly updated_at: string;
};

/** The app's default domain, taken from `webUrl`, followed by these custom domains. */
export function domainResources(
  app: App,
  webUrl: string,
  now: number,
  view: View | null = null,
  custom: Iterable<Domain> = app.domains.values(),
): readonly DomainResource[] {
  const ownName = new URL(webUrl).hostname;
  const own = domain(
    app,
    { hostname: ownName, domain: uuidOf('domain', app.id), createdAt: app.createdAt, cert: null },
    null,
    view,
    now,
  );
  return [own, ...[...custom].map((each) => domain(app, each, ownName, view, now))];
}

export function mustFindDomain(domains: readonly DomainResource[], idOrHostname: string): DomainResource {
  const wanted = idOrHostname.toLowerCase();
  const found = domains.find((each) => each.id === wanted || each.hostname === wanted);
  if (found !== undefined) return found;
  throw notFound('domain', `Couldn't find the domain "${idOrHostname}".`);
}

function domain(
  app: App,
  each: Domain,
  cname: string | null,
  view: View | null,
  now: number,
): DomainResource {
  const { hostname, domain: id, createdAt, cert } = each;
  const endpoint = cert === null ? undefined : app.certs.get(cert);
  const { status, reason } = cname === null ? { status: null, reason: null } : standing(app, each, view, now);
  return {
    id,
    app: appRef(app),
    hostname,
    kind: cname === null ? 'heroku' : 'custom',
    cname,
    status: 'none',
    sni_endpoint: endpoint === undefined ? null : { id: endpoint.id, name: endpoint.name },
    acm_status: status,
    acm_status_reason: reason,
    created_at: isoTime(createdAt),
    updated_at: isoTime(acmChangedAt(app, each)),
  };
}

function standing(app: App, each: Domain, view: View | null, now: number): AcmStanding {
  const refusal = view !== null && app.acm.on ? hookRefusal(view, app, each) : null;
  const why =
    refusal &&
    `The name is reserved: ${refusal.reason}. An admin can allow it: kith zones:add ${refusal.zone} --user ${app.owner}`;
  return acmStanding(app, each, view?.https.hook ?? null, now, why);
}
