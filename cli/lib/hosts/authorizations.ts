import type { AuthorizationResource } from '../../../src/api/people/authorization.ts';
import type { Screen } from '../print/screen.ts';
import { formatMoment } from '../print/time.ts';
import { describeIssuer } from '../../../src/api/people/describe-passes.ts';

export function authorizationPath<Rest extends string = ''>(
  id: string,
  rest: Rest = '' as Rest,
): `/oauth/authorizations/${string}${Rest}` {
  return `/oauth/authorizations/${encodeURIComponent(id)}${rest}`;
}

/** Prints an authorization, including its token if the API returned it. */
export function showAuthorization(screen: Screen, found: AuthorizationResource, now: number): void {
  screen.facts({
    ID: found.id,
    Description: found.description,
    Scope: found.scope.join(', '),
    Token: found.access_token?.token,
    'Expires at': found.expires_at ?? undefined,
    'Issued by': describeIssuer(found.issued_by) || undefined,
    'Updated at': formatMoment(found.updated_at, now),
  });
}
