import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { mayResolveByProxy } from '../../../outside/open-link.ts';
import { resolveOutside } from '../../../outside/resolve-outside.ts';
import { portOf } from '../../../src/lib/outside/ip-address.ts';
import { PlatformError } from '../../../src/errors.ts';
import { acmeResource, LETS_ENCRYPT } from '../../../src/api/certificates/acme.ts';
import type { AcmeResource, CaaResource } from '../../../src/api/certificates/acme.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { acmeEndpoints } from '../../../src/api/endpoints/kith-acme.ts';
import { DNS_HOOK_NAME } from '../../../src/ledger/https/cluster-domain.ts';
import { ACME_KEY_NAME } from '../../network/lib/certificates/acme-key-name.ts';
import { lookUpCaa } from '../../network/lib/certificates/look-up-caa.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const acmeRoutes = [
  route(acmeEndpoints.info, (request) => ok(acmeResource(request.view()))),
  route(acmeEndpoints.caa, caa),
  route(acmeEndpoints.set, set),
  route(acmeEndpoints.setDns, setDns),
  route(acmeEndpoints.removeDns, removeDns),
];

async function caa(request: ApiRequest): Promise<Reply<CaaResource>> {
  const { acme } = request.view();
  if (acme === null)
    throw new PlatformError('not_found', 'This cluster has no ACME account', {
      hint: 'Run `kith certs:issuer:set EMAIL --agree`',
    });
  return ok(await lookUpCaa(acme, request.api.localPeer.open('cluster', ACME_KEY_NAME, acme.key)));
}

/** Keeps the ACME account key unless the certificate authority changes. */
async function set(
  request: ApiRequest,
  { email, directory_url: directory = LETS_ENCRYPT, ca = null }: BodyOf<typeof acmeEndpoints.set>,
): Promise<Reply<AcmeResource>> {
  if (ca !== null) mustBeCertificates(ca);
  const known = request.view().acme;
  const key =
    known?.directory === directory
      ? known.key
      : request.api.localPeer.seal('cluster', ACME_KEY_NAME, freshKey());
  await request.command({ type: 'acme.set', directory, email, ca, key });
  return ok(acmeResource(request.view()));
}

async function setDns(
  request: ApiRequest,
  { zones, webhook_url: webhook, wait_seconds: waitSeconds }: BodyOf<typeof acmeEndpoints.setDns>,
): Promise<Reply<AcmeResource>> {
  if (webhook !== null) await mustBeAllowed(new URL(webhook), request.view().allowedNetworks);
  const url = webhook === null ? null : request.api.localPeer.seal('cluster', DNS_HOOK_NAME, webhook);
  await request.command({ type: 'acme.dns', hook: { zones, url, waitSeconds } });
  return ok(acmeResource(request.view()));
}

async function removeDns(request: ApiRequest): Promise<Reply<AcmeResource>> {
  await request.command({ type: 'acme.dns', hook: null });
  return ok(acmeResource(request.view()));
}

async function mustBeAllowed(url: URL, allowed: readonly string[]): Promise<void> {
  try {
    await resolveOutside(url.hostname, portOf(url), { allowed });
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    if (mayResolveByProxy(url, { rules: { allowed, trustsProxy: true } })) return;
    throw new PlatformError('invalid_params', `Cannot find the host "${url.hostname}"`, {
      hint: "Check the webhook's URL",
      cause,
    });
  }
}

function freshKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
}

function mustBeCertificates(pem: string): void {
  // Each BEGIN line after the last END line would cost a scan of the remaining text.
  const end = '-----END CERTIFICATE-----';
  const closed = pem.slice(0, pem.lastIndexOf(end) + end.length);
  const blocks = closed.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? [];
  try {
    const whole = blocks.map((block) => new X509Certificate(block));
    if (whole.length > 0 && !pem.includes('PRIVATE KEY')) return;
  } catch {
    // Falls through to the same error as for a missing certificate.
  }
  throw new PlatformError('invalid_params', 'Invalid CA: expected one or more complete PEM certificates', {
    hint: 'The CA must begin with -----BEGIN CERTIFICATE----- and must not include a private key',
  });
}
