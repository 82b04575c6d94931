import { notFound, PlatformError } from '../../../src/errors.ts';
import { accountResource, userResource } from '../../../src/api/people/account.ts';
import type { AccountResource, UserResource } from '../../../src/api/people/account.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { accountEndpoints } from '../../../src/api/endpoints/account.ts';
import { userUuid } from '../../../src/lib/names/uuids.ts';
import { findMember } from '../../../src/api/people/team.ts';
import { sameUser } from '../../../src/rights.ts';
import { ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const accountRoutes = [
  route(accountEndpoints.show, show),
  route(accountEndpoints.update, update),
  // There is no rate limit, but clients display this number.
  route(accountEndpoints.rateLimits, () => ok({ remaining: 4_500 })),
  route(accountEndpoints.user, user),
];

function show({ context }: ApiRequest): Reply<AccountResource> {
  return ok(accountResource(context.user));
}

/** Rejects renames, because everything a user has done is recorded under their name. */
function update(
  request: ApiRequest,
  { email, name }: BodyOf<typeof accountEndpoints.update>,
): Reply<AccountResource> {
  const { user } = request.caller;
  const wanted = [email, name].find((each) => each != null && !sameUser(each, user));
  if (wanted != null) {
    throw new PlatformError(
      'invalid_params',
      `Cannot rename "${user}" to "${wanted}": user names cannot be changed`,
      {
        hint: 'An admin can replace the user with a new one: `kith tokens:create USER`, `kith apps:transfer USER -a APP`, `kith members:remove USER`',
      },
    );
  }
  return show(request);
}

/** Only callers who may list the members can look up other users. This prevents probing for user names. */
function user(request: ApiRequest): Reply<UserResource> {
  const asked = request.param('user');
  const { caller } = request;
  if (asked === '~' || sameUser(asked, caller.user) || asked === userUuid(caller.user)) return show(request);
  const isInside = caller.role !== null && caller.role !== 'collaborator';
  const found = isInside ? findMember(request.view(), asked) : null;
  if (found !== null) return ok(userResource(found.user));
  throw notFound('user', `Couldn't find the user "${asked}".`);
}
