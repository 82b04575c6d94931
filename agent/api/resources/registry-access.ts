import { X509Certificate } from 'node:crypto';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { registryAccessEndpoints as endpoints } from '../../../src/api/endpoints/images.ts';
import { registriesOf, registryAccessResource, registryOwner } from '../../../src/api/deploys/image.ts';
import type { RegistryAccessResource } from '../../../src/api/deploys/image.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { parseRegistryHost } from '../../../src/lib/names/image-name.ts';
import { registryKey } from '../../../src/ledger/images/registries.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { askRegistry } from '../updates/ask-registry.ts';

export const registryAccessRoutes = [
  route(endpoints.list, (request) =>
    ok(registriesOf(request.view(), request.caller.user).map(registryAccessResource)),
  ),
  route(endpoints.set, (request, body) => set(request, registryOwner(request.caller.user), body)),
  route(endpoints.remove, (request) => remove(request, registryOwner(request.caller.user))),
  route(endpoints.setShared, (request, body) => set(request, null, body)),
  route(endpoints.removeShared, (request) => remove(request, null)),
];

async function set(
  request: ApiRequest,
  owner: UserEmail | null,
  body: BodyOf<typeof endpoints.set>,
): Promise<Reply<RegistryAccessResource>> {
  const { images, localPeer } = request.api;
  const { username, password, plain_http: isPlainHttp } = body;
  const host = parseRegistryHost(request.param('host'));
  const ca = body.ca == null ? null : certificatesIn(body.ca);
  const login = username == null || password == null ? null : { username, password };
  await askRegistry(host, (signal) => images.probe({ host, login, ca, isPlainHttp }, signal));
  const sealed = login && {
    ...login,
    password: localPeer.seal('cluster', registryKey({ host, owner }), login.password),
  };
  const access = { login: sealed, ca, isPlainHttp };
  await request.command({ type: 'image.registry', host, owner, access });
  return ok(registryAccessResource({ host, owner, ...access }));
}

async function remove(request: ApiRequest, owner: UserEmail | null): Promise<Reply<RegistryAccessResource>> {
  const host = parseRegistryHost(request.param('host'));
  const found = request.view().registries.find((known) => known.host === host && known.owner === owner);
  if (found === undefined) {
    throw notFound(
      'registry',
      `Couldn't find ${owner === null ? 'the shared' : 'your'} registry "${host}".`,
      'See `kith registries`. Use --shared only for a shared one',
    );
  }
  await request.command({ type: 'image.registry', host, owner, access: null });
  return ok(registryAccessResource(found));
}

/** Drops everything else, so that a private key in the same file never reaches the ledger. */
function certificatesIn(pem: string): string {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [''];
  try {
    return blocks.map((block) => new X509Certificate(block).toString()).join('');
  } catch (cause) {
    throw new PlatformError('invalid_params', 'The CA is not a valid PEM certificate', {
      hint: 'It must contain "-----BEGIN CERTIFICATE-----"',
      cause,
    });
  }
}
