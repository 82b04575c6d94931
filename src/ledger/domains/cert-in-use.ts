import { coversName } from '../../lib/names/covers-name.ts';
import type { App } from '../apps/app-types.ts';
import type { Cert } from './cert-types.ts';
import type { Domain } from './domain-types.ts';

type Named = Pick<Domain, 'hostname' | 'cert'>;

/** The certificate that routers serve for a domain, by the order of `chooseCertificate`. Null if none covers it. */
export function certInUse(app: App, { hostname, cert: assigned }: Named): Cert | null {
  const covering = [...app.certs.values()]
    .filter((cert) => coversDomain(cert, hostname))
    .sort((a, b) => b.facts.expiresAt - a.facts.expiresAt);
  return (
    covering.find(({ id }) => id === assigned) ??
    covering.find(({ facts }) => facts.names.includes(hostname)) ??
    covering[0] ??
    null
  );
}

export function uploadInUse(app: App, domain: Named): Cert | null {
  const cert = certInUse(app, domain);
  return cert?.acm === null ? cert : null;
}

export function coversDomain({ facts }: Cert, hostname: string): boolean {
  return facts.names.some((name) => coversName(name, hostname));
}
