import { randomBytes } from 'node:crypto';
import { notFound } from '../../../src/errors.ts';
import type { Token } from '../../../src/ledger/access/access-types.ts';
import { roleOf } from '../../../src/api/access.ts';
import { tokenHash, tokenResource, tokenText } from '../../../src/api/people/token.ts';
import type { NewTokenResource, TokenResource } from '../../../src/api/people/token.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { tokenEndpoints } from '../../../src/api/endpoints/kith-tokens.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { notThere } from './results.ts';
import { issuerOf } from '../sign-in/issuer-of.ts';
import { roleWarning } from '../../../src/api/people/team.ts';
import { issuerResource } from '../../../src/api/people/issuer.ts';

/** Lists a user who has no role yet, and adds nothing to their rights. */
const ROLE_DEFAULT = 'collaborator';

export const tokenRoutes = [
  route(tokenEndpoints.list, (request) => ok(liveTokens(request).map((token) => show(request, token)))),
  route(tokenEndpoints.create, create),
  route(tokenEndpoints.revoke, revoke),
];

/** Creates a token. Its secret is shown only in this response. */
async function create(
  request: ApiRequest,
  { user, description, role, scope, expires_in }: BodyOf<typeof tokenEndpoints.create>,
): Promise<Reply<NewTokenResource>> {
  const before = request.view();
  const id = request.freshId('token');
  const text = tokenText(randomBytes(32));
  await request.command({
    type: 'token.create',
    token: id,
    hash: tokenHash(text),
    user,
    by: issuerOf(request),
    description: description ?? '',
    scopes: scope ?? ['global'],
    expiresAt: expires_in == null ? null : Date.now() + expires_in * 1_000,
    role: role ?? (roleOf(request.view(), user) === null ? ROLE_DEFAULT : null),
  });
  const token = request.view().tokens.get(id);
  if (token === undefined) throw notThere('token');
  return created({
    ...show(request, token),
    token: text,
    role: roleOf(request.view(), user) ?? 'collaborator',
    ...roleWarning(before, request.view(), user),
  });
}

async function revoke(request: ApiRequest): Promise<Reply<TokenResource>> {
  const id = request.param('token');
  const token = liveTokens(request).find((each) => each.token === id);
  if (token === undefined) {
    throw notFound('token', `Couldn't find the token "${id}".`);
  }
  await request.command({ type: 'token.revoke', token: id });
  return ok(show(request, token));
}

function show(request: ApiRequest, token: Token): TokenResource {
  return tokenResource(token, issuerResource(request.view(), token.op));
}

function liveTokens({ api }: ApiRequest): readonly Token[] {
  return [...api.localPeer.view().tokens.values()]
    .filter((token) => !token.revoked)
    .sort((a, b) => a.createdAt - b.createdAt || (a.token < b.token ? -1 : 1));
}
