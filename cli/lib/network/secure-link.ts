import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isUnderLocalRoot } from '../../../src/lib/names/local-root-names.ts';
import { bareHost, portOf } from '../../../src/lib/outside/ip-address.ts';
import { isLoopback } from '../../../src/place.ts';
import type { Client } from '../api/client.ts';
import { askLeaf } from '../api/cluster-tls.ts';

export type SecureLink = {
  readonly url: string;
  /**
   * The SHA-256 of the server's own certificate, which a browser's warning shows. The CA's would prove nothing there,
   * because an impostor can send the real CA along.
   */
  readonly fingerprint: string | null;
  /** The page that explains how to install the local root, if that ends the warning. */
  readonly trust_url: string | null;
};

/**
 * The HTTPS form of a link to the API's port. Null for loopback, which is safe without it.
 * @param server `unknown` may be a proxy without TLS. For the others, a disturbed handshake must not lead to plain HTTP
 */
export async function secureLink(
  api: Client,
  link: string,
  server: 'this-host' | 'pinned' | 'unknown',
): Promise<SecureLink | null> {
  const url = new URL(link);
  const [host, port] = [bareHost(url.hostname), portOf(url)];
  if (isLoopback(host)) return null;
  const { ca_cert: ca } = await api.get('/kith/cluster');
  const servername = isIP(host) === 0 ? host : '';
  const ask = async (at: string): Promise<X509Certificate | null> =>
    ca === null ? null : await askLeaf({ host: at, port, servername }, ca);
  // A host behind NAT may not reach the address that it advertises.
  const leaf = (await ask(host)) ?? (server === 'this-host' ? await ask('127.0.0.1') : null);
  if (leaf === null && server === 'unknown') return null;
  url.protocol = 'https:';
  url.port = String(port);
  const isTrustable =
    leaf !== null && fitsLocalRoot(leaf, host) && (await api.get('/kith/https')).local_root != null;
  return {
    url: url.href,
    fingerprint: leaf?.fingerprint256 ?? null,
    trust_url: isTrustable ? `${url.origin}/trust/local` : null,
  };
}

function fitsLocalRoot(leaf: X509Certificate, host: string): boolean {
  const names = (leaf.subjectAltName ?? '').split(', ').map((name) => name.replace(/^[^:]+:/, ''));
  const match = isIP(host) === 0 ? leaf.checkHost(host) : leaf.checkIP(host);
  return match !== undefined && names.every(isUnderLocalRoot);
}

/** What to do about the browser's warning. */
export function warningLines({ fingerprint, trust_url: page }: SecureLink): readonly string[] {
  if (fingerprint === null)
    return ['Kith has no fingerprint for this address. If your browser warns, do not continue'];
  return [
    'If your browser warns, view the certificate. Continue only if its SHA-256 fingerprint is:',
    `  ${fingerprint}`,
    ...(page === null ? [] : [`To end the warnings on a device, follow the steps at ${page}`]),
  ];
}
