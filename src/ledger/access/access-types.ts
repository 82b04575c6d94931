import type { AppId, OpId, PeerId } from '../../ids.ts';
import type { Permission, Role, Scope } from '../../rights.ts';
import type { UserEmail } from '../values.ts';
import type { Issuer } from '../issued/issued-types.ts';

/** Changes to a token. A new `hash` replaces the token's secret. */
export type TokenChange = {
  readonly token: string;
  readonly description?: string;
  readonly hash?: string;
  readonly expiresAt?: number | null;
  readonly by?: Issuer;
};

/** Ops for authentication and authorization. */
export type AccessBody =
  | {
      readonly kind: 'invite.create';
      readonly invite: string;
      readonly secretHash: string;
      readonly expiresAt: number;
      readonly by?: Issuer;
    }
  /** Selects the data key for sealing new values. The key itself is sent only over connections between peers. */
  | { readonly kind: 'key.rotate'; readonly key: string }
  | {
      readonly kind: 'token.create';
      readonly token: string;
      readonly hash: string;
      readonly user: UserEmail;
      readonly description: string;
      /** Absent in tokens that predate roles and scopes. Those have full access. */
      readonly scopes?: readonly string[];
      /** Wall ms. If absent, the token is valid until revoked. */
      readonly expiresAt?: number;
      readonly session?: string;
      readonly by?: Issuer;
    }
  | ({ readonly kind: 'token.update' } & TokenChange)
  | { readonly kind: 'token.revoke'; readonly token: string }
  /** Sets a user's cluster role; null removes it. `user` is in lower case. For `isFirst`, see `View.firstAdmin`. */
  | {
      readonly kind: 'user.set';
      readonly user: UserEmail;
      readonly role: Role | null;
      /** Marks the first admin. The latest such op wins. */
      readonly isFirst?: boolean;
    }
  /** Sets a user's permissions on an app, in addition to those of their role; null removes them. */
  | {
      readonly kind: 'collaborator.set';
      readonly app: AppId;
      readonly user: UserEmail;
      readonly permissions: readonly Permission[] | null;
    };

export type AccessCommand =
  | {
      readonly type: 'invite.create';
      readonly invite: string;
      readonly secretHash: string;
      readonly expiresAt: number;
      readonly by?: Issuer;
    }
  | { readonly type: 'key.rotate'; readonly key: string }
  | {
      readonly type: 'token.create';
      readonly token: string;
      readonly hash: string;
      readonly user: UserEmail;
      readonly description: string;
      readonly scopes: readonly Scope[];
      readonly expiresAt: number | null;
      readonly session?: string;
      readonly by?: Issuer;
      /** The user's new role, or null to leave it unchanged. */
      readonly role: Role | null;
    }
  | ({ readonly type: 'token.update' } & TokenChange)
  | { readonly type: 'token.revoke'; readonly token: string }
  /** A null role removes the user's role, tokens, credentials, open invitations and collaborator permissions. */
  | { readonly type: 'user.set'; readonly user: UserEmail; readonly role: Role | null }
  | { readonly type: 'user.first'; readonly user: UserEmail }
  | {
      readonly type: 'collaborator.set';
      readonly app: AppId;
      readonly user: UserEmail;
      readonly permissions: readonly Permission[] | null;
    };

export type Invite = {
  readonly op: OpId;
  readonly invite: string;
  readonly secretHash: string;
  readonly expiresAt: number;
  readonly usedBy: PeerId | null;
};

export type Token = {
  /** The op that set `hash`. */
  readonly op: OpId;
  readonly token: string;
  readonly hash: string;
  readonly user: UserEmail;
  readonly description: string;
  readonly scopes: readonly Scope[];
  /** Wall ms, or null if the token is valid until revoked. */
  readonly expiresAt: number | null;
  readonly createdAt: number;
  readonly updatedAt: number;
  readonly revoked: boolean;
  /** Present if signing out revokes the token: the id of the credential that signed in, or `link`. */
  readonly session?: string;
  /** Present once the token has been regenerated. */
  readonly firstHash?: string;
  /** Only for sessions. `updatedAt` cannot tell this, because the clocks of peers differ. */
  readonly isRegenerated?: boolean;
};

export type User = {
  readonly user: UserEmail;
  readonly role: Role;
  readonly since: number;
};

export type Collaborator = {
  readonly user: UserEmail;
  readonly permissions: readonly Permission[];
  readonly updatedAt: number;
};
