import type { OpId } from '../../ids.ts';
import type { Role } from '../../rights.ts';
import type { Sealed, UserEmail } from '../values.ts';
import type { Issuer } from '../issued/issued-types.ts';

export type Passkey = {
  readonly type: 'passkey';
  /** The authenticator's id and COSE key, in base64url. */
  readonly keyId: string;
  readonly publicKey: string;
  /** The dashboard's origin when the passkey was added. */
  readonly origin: string;
  readonly name: string;
};

/** What a peer needs to check a credential. */
export type Verifier =
  | { readonly type: 'password'; readonly hash: Sealed }
  /** A link that lets the user choose a password. */
  | { readonly type: 'invitation'; readonly secretHash: string; readonly expiresAt: number }
  | Passkey;

export type Credential = Verifier & {
  /** `password`, `invitation`, or a passkey's UUID. Unique per user. */
  readonly id: string;
  readonly user: UserEmail;
  readonly op: OpId;
  readonly createdAt: number;
};

export type CredentialBody = {
  readonly kind: 'credential.set';
  readonly user: UserEmail;
  readonly id: string;
  /** Null removes the credential. */
  readonly verifier: Verifier | null;
  /** How often the user had been removed. One more removal voids the credential, even a concurrent one or an older agent's. */
  readonly removals: number;
  /** The one earlier session that stays valid. Older agents do not record it. */
  readonly keptToken?: string | null;
  readonly by?: Issuer;
};

/** Users are in lower case. `proven` is the op of the credential that the caller has checked. */
export type CredentialCommand =
  | {
      readonly type: 'credential.set';
      readonly user: UserEmail;
      readonly id: string;
      readonly verifier: Verifier | null;
      /** The credential's sessions end, except for this token. */
      readonly keptToken: string | null;
      readonly by?: Issuer;
      /** Allows an invitation for a user without a role. See `../access/invited.ts`. */
      readonly isForNewUser?: boolean;
      /** Adds a new user with this role in the same write. */
      readonly role?: Role;
    }
  | { readonly type: 'invitation.accept'; readonly proven: OpId; readonly hash: Sealed }
  | {
      readonly type: 'session.start';
      readonly proven: OpId;
      readonly token: string;
      readonly hash: string;
      readonly description: string;
      readonly expiresAt: number;
    };
