import { createHash } from 'node:crypto';
import type { Token } from '../../ledger/access/access-types.ts';
import type { Role } from '../../rights.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { IssuerResource } from './issuer.ts';

export type TokenResource = {
  readonly id: string;
  readonly user: string;
  readonly description: string;
  readonly scope: readonly string[];
  readonly expires_at: string | null;
  readonly created_at: string;
  readonly issued_by: IssuerResource | null;
  /** The secret. Present only in the response that creates the token. */
  readonly token?: string;
};

export type NewTokenResource = TokenResource & {
  readonly token: string;
  /** The role of the token's user. */
  readonly role: Role;
  readonly warning?: string;
};

export function tokenResource(token: Token, issuer: IssuerResource | null): TokenResource {
  return {
    id: token.token,
    user: token.user,
    description: token.description,
    scope: token.scopes,
    expires_at: token.expiresAt === null ? null : isoTime(token.expiresAt),
    created_at: isoTime(token.createdAt),
    issued_by: issuer,
  };
}

// Allow for clock skew: a token created on a host with a slow clock must not expire immediately on another.
const EXPIRY_TOLERANCE_MS = 60_000;

/** @param now wall-clock ms on the peer that handles the request */
export function isExpired({ expiresAt }: Pick<Token, 'expiresAt'>, now: number): boolean {
  return expiresAt !== null && now > expiresAt + EXPIRY_TOLERANCE_MS;
}

/** `kith-` and 43 base64url characters. */
export function tokenText(random32: Uint8Array): string {
  return `kith-${Buffer.from(random32).toString('base64url')}`;
}

/** The hex hash that the ledger stores. A fast hash is enough, because tokens have 256 random bits. */
export function tokenHash(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
