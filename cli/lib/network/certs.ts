import { X509Certificate } from 'node:crypto';
import { coversName } from '../../../src/lib/names/covers-name.ts';
import { decodeText } from '../../../src/lib/text/decode-text.ts';
import type { DomainResource } from '../../../src/api/routing/domain.ts';
import type { SniEndpointResource } from '../../../src/api/certificates/sni-endpoint.ts';
import type { AppPath } from '../../../src/api/client.ts';
import { CliError, UsageError } from '../line/cli-error.ts';
import { readWhole } from '../line/read-whole.ts';
import type { Client } from '../api/client.ts';
import type { Screen } from '../print/screen.ts';
import { formatMoment } from '../print/time.ts';

export const PAIR_ARGS = {
  crt: { is: 'required', summary: 'PEM file with the certificate, followed by any intermediates' },
  key: { is: 'required', summary: 'PEM file with the private key, without a passphrase' },
} as const;

/** The API path of an app's certificates, or of one certificate. */
export function certsPath(app: string): `/apps/${string}/sni-endpoints`;
export function certsPath(app: string, cert: string): `/apps/${string}/sni-endpoints/${string}`;
export function certsPath(app: string, cert = ''): string {
  const path = `/apps/${encodeURIComponent(app)}/sni-endpoints` as const;
  return cert === '' ? path : `${path}/${encodeURIComponent(cert)}`;
}

export async function listCerts(api: Client, app: string): Promise<readonly SniEndpointResource[]> {
  return await api.get(certsPath(app), { range: 'name ..; max=1000;' });
}

/** The named certificate, or the app's only certificate if no name is given. */
export async function findCert(
  api: Client,
  app: string,
  name: string | undefined,
): Promise<SniEndpointResource> {
  if (name !== undefined) return await api.get(certsPath(app, name));
  const [only, another] = await listCerts(api, app);
  if (only === undefined)
    throw new CliError(`${app} has no certificate`, { hint: 'Add one: kith certs:add CRT KEY -a APP' });
  if (another === undefined) return only;
  throw new UsageError(
    `${app} has more than one certificate`,
    'Choose one with --name. List certificates with `kith certs -a APP`',
  );
}

/** Reads a certificate and key into an API request body. */
export function readPair(
  certPath: string,
  keyPath: string,
): { readonly certificate_chain: string; readonly private_key: string } {
  return { certificate_chain: readPem(certPath), private_key: readPem(keyPath) };
}

export function readPem(path: string): string {
  const bytes = readWhole(path);
  // Detect DER, which Windows uses for .cer, .der, .pfx and .p12 files. It starts with a SEQUENCE tag and a long-form
  // length.
  if (bytes[0] === 0x30 && ((bytes[1] ?? 0) & 0x80) !== 0) {
    throw new CliError(`"${path}" is a binary file, not PEM`, {
      hint: `Convert it: openssl x509 -inform DER -in FILE -out cert.pem; or for .pfx and .p12: openssl pkcs12 -in FILE -nodes -out all.pem`,
    });
  }
  return decodeText(bytes);
}

/** Describes which clients trust the certificate. */
export function trustOf({ ssl_cert: cert }: SniEndpointResource): string {
  if (cert['self_signed?']) return 'nobody: it is self-signed';
  return cert['ca_signed?'] ? 'browsers (public CA)' : 'only clients that trust its CA';
}

export function printCert(
  screen: Screen,
  endpoint: SniEndpointResource,
  domains: readonly DomainResource[],
  now: number,
): void {
  const { name, display_name: title, ssl_cert: cert } = endpoint;
  screen.heading(name);
  screen.line();
  screen.facts({
    'Display name': title ?? undefined,
    'Host names': cert.cert_domains.join(', '),
    Serves: servedBy(endpoint, domains).join(', ') || 'no domain of this app yet',
    Subject: cert.subject,
    Issuer: cert.issuer,
    'Trusted by': trustOf(endpoint),
    Starts: formatMoment(cert.starts_at, now),
    Expires: cert.expires_at.slice(0, 10),
  });
}

/** The hostnames that a certificate can serve: those assigned to it, plus unassigned ones that it matches. */
function servedBy(
  { id, ssl_cert: cert }: SniEndpointResource,
  domains: readonly DomainResource[],
): readonly string[] {
  return domains.flatMap(({ hostname, sni_endpoint: given }) => {
    const fits = cert.cert_domains.some((name) => name === hostname || coversName(name, hostname));
    return given?.id === id || (given === null && fits) ? [hostname] : [];
  });
}

/** Warns about problems that make browsers reject a certificate: a hostname mismatch or a missing intermediate. */
export function warnOfCert(
  screen: Screen,
  cert: SniEndpointResource,
  domains: readonly DomainResource[],
): void {
  const custom = domains.filter(({ kind }) => kind === 'custom');
  const names = cert.ssl_cert.cert_domains;
  const isFor = ({ hostname }: DomainResource): boolean =>
    names.some((name) => name === hostname || coversName(name, hostname));
  const given = custom.filter(({ sni_endpoint: endpoint }) => endpoint?.id === cert.id);
  const misfits = given.length > 0 ? given.filter((each) => !isFor(each)) : custom.some(isFor) ? [] : custom;
  if (misfits.length > 0) {
    const hosts = misfits.map(({ hostname }) => hostname).join(', ');
    screen.warn(
      `This certificate is for ${names.join(', ')}, not for ${hosts}. Browsers will reject it there.`,
    );
  }
  const issuer = missingIssuer(cert);
  if (issuer === null) return;
  screen.warn(
    `The certificate of its issuer "${issuer}" is missing, so browsers may reject it.\n` +
      'Append the intermediate certificate from your certificate authority to the file, then run `kith certs:update CRT KEY -a APP`.',
  );
}

/** The issuer of the last certificate in an incomplete chain, or null if the chain is complete. */
function missingIssuer({ certificate_chain: chain, ssl_cert: cert }: SniEndpointResource): string | null {
  if (cert['ca_signed?']) return null;
  const last = chain.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)?.at(-1);
  if (last === undefined) return null;
  const { issuer, subject } = new X509Certificate(last);
  if (issuer === subject) return null;
  return /^(?:CN|O)=(.+)$/m.exec(issuer.split('\n').toReversed().join('\n'))?.[1] ?? issuer;
}

export async function listDomains(api: Client, appPath: AppPath): Promise<readonly DomainResource[]> {
  return await api.get(`${appPath}/domains`, { range: 'id ..; max=1000;' });
}
