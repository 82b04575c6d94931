import { tokenEndpoints } from '../../../src/api/endpoints/kith-tokens.ts';
import {
  accessChange,
  issuedResources,
  liveResources,
  type AccessChange,
  type PassResource,
} from '../../../src/api/people/pass.ts';
import { notFound } from '../../../src/errors.ts';
import type { Source } from '../../../src/ledger/issued/issued-types.ts';
import { openPasses } from '../../../src/ledger/issued/passes.ts';
import { ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const issuedRoutes = [
  route(tokenEndpoints.issued, (request) =>
    ok(liveResources(request.view(), openPasses(request.view()), Date.now())),
  ),
  route(tokenEndpoints.revokeInvite, revokeInvite),
  route(tokenEndpoints.issuedAt, (request) =>
    ok(issuedResources(request.view(), mustFindHosts(request), Date.now())),
  ),
  route(tokenEndpoints.issuedBy, (request) =>
    ok(issuedResources(request.view(), [mustFindIssuer(request)], Date.now())),
  ),
  route(tokenEndpoints.endIssuedAt, (request) => end(request, mustFindHosts(request))),
  route(tokenEndpoints.endIssuedBy, (request) => end(request, [mustFindIssuer(request)])),
];

async function revokeInvite(request: ApiRequest): Promise<Reply<PassResource>> {
  const [view, invite] = [request.view(), request.param('invite')];
  const open = openPasses(view).filter(({ type, id }) => type === 'invite' && id === invite);
  const [found] = liveResources(view, open, Date.now());
  // This comes first, because its refusal names the host that has used the invite.
  await request.command({ type: 'invite.revoke', invite });
  if (found !== undefined) return ok(found);
  throw notFound('invite', `Couldn't find the open invite "${invite}".`, 'See `kith tokens --all`');
}

async function end(request: ApiRequest, sources: readonly Source[]): Promise<Reply<AccessChange>> {
  const before = request.view();
  const keep = request.caller.token === null ? [] : [request.caller.token];
  for (const source of sources) await request.command({ type: 'issued.end', ...source, keep });
  return ok(accessChange(before, request.view(), sources, Date.now()));
}

/** A new host often takes the name of the one that it replaces. The name then means the removed ones. */
function mustFindHosts(request: ApiRequest): readonly Source[] {
  const asked = request.param('peer');
  const named = [...request.view().members.values()].filter(
    ({ peer, name }) => peer === asked || name === asked,
  );
  if (named.length === 0)
    throw notFound('peer', `Couldn't find the peer "${asked}".`, 'See the hosts in `kith tokens --all`');
  const removed = named.filter(({ state }) => state === 'removed');
  return (removed.length > 0 ? removed : named).map(({ peer }) => ({ host: peer }));
}

function mustFindIssuer(request: ApiRequest): Source {
  const user = request.param('user').toLowerCase();
  const { users, formerUsers, issued } = request.view();
  if (
    users.has(user) ||
    formerUsers.has(user) ||
    issued.passes.values().some(({ by }) => by?.user.toLowerCase() === user)
  )
    return { user };
  throw notFound('user', `Couldn't find the user "${user}".`, 'See the issuers in `kith tokens --all`');
}
