import { randomBytes } from 'node:crypto';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { RepositoryId } from '../../../src/ids.ts';
import type { Repository } from '../../../src/ledger/repositories/repository-types.ts';
import { isInScope } from '../../../src/api/people/scopes.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { repositoryEndpoints } from '../../../src/api/endpoints/repositories.ts';
import {
  DEPLOY_KEY,
  HOOK_SECRET,
  REPOSITORY_TOKEN,
  repositoryResource,
} from '../../../src/api/deploys/repository.ts';
import type { RepositoryResource } from '../../../src/api/deploys/repository.ts';
import { parseRepositoryUrl } from '../../../src/lib/names/repository-url.ts';
import { openUrl, sealUrl } from '../../../src/lib/names/secret-url.ts';
import { makeSshKey } from '../../deploys/lib/ssh-key.ts';
import { accepted, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import { mustLeadOutside } from '../must-lead-outside.ts';
import type { Reply } from '../reply.ts';
import { isDistrusted } from '../../../src/ledger/thefts/exposed.ts';
import { originForSecrets } from '../origin-for-secrets.ts';
import { route } from '../router.ts';

export const repositoryRoutes = [
  route(repositoryEndpoints.info, (request) => ok(shown(request, mustBeConnected(request)))),
  route(repositoryEndpoints.connect, connect),
  route(repositoryEndpoints.appJson, async (request, body) =>
    ok({ text: await (await import('./repository-app-json.ts')).repositoryAppJson(request, body) }),
  ),
  route(repositoryEndpoints.update, update),
  route(repositoryEndpoints.disconnect, disconnect),
  route(repositoryEndpoints.deploy, deploy),
];

const SECRET_BYTES = 24;

async function connect(
  request: ApiRequest,
  { url: text, branch = null, token = null }: BodyOf<typeof repositoryEndpoints.connect>,
): Promise<Reply<RepositoryResource>> {
  const { localPeer } = request.api;
  const app = request.app();
  const place = parseRepositoryUrl(text);
  await mustLeadOutside(request, place);
  if (token !== null && place.via === 'git') {
    throw new PlatformError('invalid_params', 'The git protocol does not support tokens', {
      hint: 'Use the https:// URL of the repository',
    });
  }
  const before = app.repository;
  const seal = (name: string, value: string): Uint8Array => localPeer.seal(app.id, name, value);
  // Reuse the deploy key and webhook secret, so that switching branches needs no change on the git host.
  const isSameServer = before !== null && parseRepositoryUrl(urlOf(request, before)).host === place.host;
  const isUsable = (sealed: Uint8Array | undefined): boolean =>
    sealed !== undefined && !isDistrusted(request.view(), sealed);
  const hookSecret = isUsable(before?.hookSecret) ? before?.hookSecret : null;
  const deployKey =
    place.via !== 'ssh'
      ? null
      : ((isSameServer && isUsable(before.deployKey?.private) ? before.deployKey : null) ??
        newKey(app.name, seal));
  await request.command({
    type: 'repository.set',
    app: app.id,
    settings: {
      repository: request.freshId('repository') as RepositoryId,
      url: sealUrl(place.url, (secret) => seal(REPOSITORY_TOKEN, secret)),
      branch,
      deployKey,
      hookSecret: hookSecret ?? seal(HOOK_SECRET, randomBytes(SECRET_BYTES).toString('base64url')),
      token: token === null ? null : seal(REPOSITORY_TOKEN, token),
      user: request.caller.user,
      obeysSkipMarks: before?.obeysSkipMarks ?? true,
    },
  });
  return ok(shown(request, mustBeConnected(request)));
}

function newKey(app: string, seal: (name: string, value: string) => Uint8Array): Repository['deployKey'] {
  const made = makeSshKey(`kith-${app}`);
  return { public: made.public, private: seal(DEPLOY_KEY, made.private) };
}

async function update(
  request: ApiRequest,
  body: BodyOf<typeof repositoryEndpoints.update>,
): Promise<Reply<RepositoryResource>> {
  mustBeConnected(request);
  await request.command({ type: 'repository.update', app: request.app().id, obeysSkipMarks: body.skip_ci });
  return ok(shown(request, mustBeConnected(request)));
}

async function disconnect(request: ApiRequest): Promise<Reply<RepositoryResource>> {
  const resource = shown(request, mustBeConnected(request));
  await request.command({ type: 'repository.set', app: request.app().id, settings: null });
  return ok(resource);
}

async function deploy(request: ApiRequest): Promise<Reply<RepositoryResource>> {
  const { repository } = mustBeConnected(request);
  await request.command({
    type: 'repository.ask',
    app: request.app().id,
    repository,
    by: 'user',
    commit: null,
  });
  return accepted(shown(request, mustBeConnected(request)));
}

function mustBeConnected(request: ApiRequest): Repository {
  const { name, repository } = request.app();
  if (repository !== null) return repository;
  throw notFound(
    'repository',
    `The app "${name}" is not connected to a repository.`,
    `Connect one: kith repo:connect URL -a ${name}`,
  );
}

function urlOf(request: ApiRequest, { url }: Repository): string {
  const { localPeer } = request.api;
  return openUrl(url, (sealed) => localPeer.open(request.app().id, REPOSITORY_TOKEN, sealed));
}

function shown(request: ApiRequest, repository: Repository): RepositoryResource {
  const { api, caller } = request;
  const app = request.app();
  const isReader = isInScope(caller.scopes, { method: 'GET', scope: null, isProtected: true });
  const secret =
    isReader && request.isAllowed('deploy', app)
      ? api.localPeer.open(app.id, HOOK_SECRET, repository.hookSecret)
      : null;
  const url = `${originForSecrets(request)}/kith/webhooks/${app.id}`;
  return repositoryResource(app, repository, { url, secret });
}
