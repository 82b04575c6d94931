import type { Token } from '../../ledger/access/access-types.ts';
import { userResource } from './account.ts';
import { uuidOf } from '../../lib/names/uuids.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { IssuerResource } from './issuer.ts';

/** A token, in the form of a Heroku OAuth authorization. */
export type AuthorizationResource = ReturnType<typeof authorizationResource>;

const DESCRIPTION_DEFAULT = 'Long-lived user authorization';

/**
 * @param text the token's secret, known only if just created or sent with the request (the ledger stores a hash)
 * @param now wall-clock ms
 */
export function authorizationResource(
  token: Token,
  text: string | null,
  now: number,
  issuer: IssuerResource | null,
) {
  const { expiresAt, createdAt, updatedAt } = token;
  const expires_in = expiresAt === null ? null : Math.max(0, Math.ceil((expiresAt - now) / 1_000));
  return {
    id: token.token,
    description: token.description === '' ? DESCRIPTION_DEFAULT : token.description,
    scope: token.scopes,
    ...(text === null
      ? {}
      : { access_token: { id: uuidOf('access token', token.hash), expires_in, token: text } }),
    expires_at: expiresAt === null ? null : isoTime(expiresAt),
    client: null,
    grant: null,
    refresh_token: null,
    session: null,
    user: userResource(token.user),
    issued_by: issuer,
    created_at: isoTime(createdAt),
    updated_at: isoTime(updatedAt),
  };
}
