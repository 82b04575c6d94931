import { X509Certificate } from 'node:crypto';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { httpsEndpoints } from '../../../src/api/endpoints/kith-https.ts';
import { httpsResource } from '../../../src/api/certificates/https.ts';
import type { HttpsResource } from '../../../src/api/certificates/https.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { ClusterDomain, SealedPair } from '../../../src/ledger/https/https-types.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { isUnderLocalRoot } from '../../../src/lib/names/local-root-names.ts';
import { bareHost } from '../../../src/lib/outside/ip-address.ts';
import { sealPair } from '../../network/lib/certificates/seal-pair.ts';
import { ok, type ApiRequest } from '../api.ts';
import { createDomainCa } from '../ca.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import type { DeviceRoot } from '../trust-page.ts';

const ENABLE_HINT = 'An admin can set one up: kith certs:cluster:add home.lan';

export const httpsRoutes = [
  route(httpsEndpoints.info, show),
  route(httpsEndpoints.enable, enable),
  route(httpsEndpoints.disable, disable),
  route(httpsEndpoints.rotate, rotate),
  route(httpsEndpoints.page, (request) => sendPage(request, domainRoot(request) ?? localRoot(request))),
  route(httpsEndpoints.root, (request) => sendRoot(request, mustHaveDomainRoot(request))),
  route(httpsEndpoints.profile, (request) => sendProfile(request, mustHaveDomainRoot(request))),
  route(httpsEndpoints.localPage, (request) => sendPage(request, localRoot(request))),
  route(httpsEndpoints.localRoot, (request) => sendRoot(request, localRoot(request))),
  route(httpsEndpoints.localProfile, (request) => sendProfile(request, localRoot(request))),
];

function show(request: ApiRequest): Reply<HttpsResource> {
  const pem = request.api.localRoot();
  const root = pem === null ? null : new X509Certificate(pem);
  const local = root && {
    ca_cert: root.toString(),
    fingerprint: root.fingerprint256,
    sha1: root.fingerprint,
  };
  return ok({ ...httpsResource(request.view()), local_root: local });
}

/** Keeps the domain's authority if it has one, and retries a failed order. */
async function enable(
  request: ApiRequest,
  { domain: name, public: isPublic }: BodyOf<typeof httpsEndpoints.enable>,
): Promise<Reply<HttpsResource>> {
  const known = httpsResource(request.view());
  if (known.enabled && known.domain === name && known.public === isPublic && known.failure === null)
    return show(request);
  const kept = known.domain === name ? request.view().https.domain?.authority : null;
  const authority = isPublic ? null : (kept ?? (await newAuthority(request, name)));
  return await set(request, { name, isOn: true, authority });
}

async function disable(request: ApiRequest): Promise<Reply<HttpsResource>> {
  const { domain } = request.view().https;
  if (domain?.isOn !== true) return show(request);
  return await set(request, { name: domain.name, isOn: false, authority: domain.authority });
}

async function rotate(request: ApiRequest): Promise<Reply<HttpsResource>> {
  const { domain } = request.view().https;
  if (domain?.isOn !== true)
    throw new PlatformError('invalid_params', 'This cluster has no domain', { hint: ENABLE_HINT });
  const authority = domain.authority === null ? null : await newAuthority(request, domain.name);
  return await set(request, { name: domain.name, isOn: true, authority });
}

async function set(request: ApiRequest, domain: ClusterDomain): Promise<Reply<HttpsResource>> {
  await request.command({ type: 'https.set', domain });
  return show(request);
}

async function newAuthority({ api }: ApiRequest, domain: string): Promise<SealedPair> {
  const { certPem, keyPem } = await createDomainCa(domain);
  return sealPair(api.localPeer, certPem, keyPem);
}

function domainRoot(request: ApiRequest): DeviceRoot | null {
  const { domain } = request.view().https;
  if (domain?.isOn !== true || domain.authority === null) return null;
  return { cert: new X509Certificate(domain.authority.cert), domain: domain.name };
}

function mustHaveDomainRoot(request: ApiRequest): DeviceRoot {
  const root = domainRoot(request);
  if (root !== null) return root;
  throw new PlatformError('not_found', 'This cluster has no certificate to install for a domain', {
    hint: request.view().https.domain?.isOn === true ? 'Its domain uses a public certificate' : ENABLE_HINT,
  });
}

function localRoot({ api }: ApiRequest): DeviceRoot {
  const pem = api.localRoot();
  if (pem !== null) return { cert: new X509Certificate(pem), domain: null };
  throw new PlatformError('not_found', "This host does not have the cluster's keys yet", {
    hint: 'Try again in a minute, or at another host',
  });
}

async function sendPage(request: ApiRequest, root: DeviceRoot): Promise<null> {
  const { trustPage } = await import('../trust-page.ts');
  const { socket } = request.message;
  const url = new URL('https://localhost/');
  url.host = request.message.headers.host ?? '';
  if (root.domain !== null) url.host = `kith.${root.domain}:${socket.localPort}`;
  else if (!isUnderLocalRoot(bareHost(url.hostname))) url.host = `${DASHBOARD_NAME}:${socket.localPort}`;
  return await send(request, 'text/html; charset=utf-8', trustPage(root, url.origin));
}

/** With a certificate type, Android's browsers open an installer that rejects authorities instead of saving the file. */
function sendRoot(request: ApiRequest, { cert }: DeviceRoot): Promise<null> {
  return send(request, 'application/octet-stream', cert.toString());
}

async function sendProfile(request: ApiRequest, root: DeviceRoot): Promise<null> {
  const { appleProfile } = await import('../apple-profile.ts');
  return await send(
    request,
    'application/x-apple-aspen-config',
    appleProfile(root, request.view().cluster ?? ''),
  );
}

async function send(request: ApiRequest, type: string, body: string): Promise<null> {
  const { TRUST_PAGE_POLICY } = await import('../trust-page.ts');
  request.response.writeHead(200, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(body),
    'Cache-Control': 'no-store',
    'Content-Security-Policy': TRUST_PAGE_POLICY,
    'X-Content-Type-Options': 'nosniff',
  });
  request.response.end(body);
  return null;
}
