import type { Credential } from '../../ledger/credentials/credential-types.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export const PASSWORD_LENGTH_MIN = 12;
/** COSE numbers of ES256, EdDSA and RS256. */
export const PASSKEY_ALGORITHMS: readonly number[] = [-7, -8, -257];

export type CredentialResource = {
  readonly id: string;
  readonly user: string;
  readonly type: Credential['type'];
  /** Only passkeys have a name and an origin. */
  readonly name: string | null;
  readonly origin: string | null;
  readonly created_at: string;
};

/** `device` proves later that this browser knew the password, which gives it a separate limit on attempts. */
export type DeviceResource = { readonly user: string; readonly device: string };

export type SessionResource = { readonly token: string; readonly expires_at: string };

export type PasskeyOptionsResource = {
  readonly challenge: string;
  readonly user_handle: string;
  /** The ids of the user's passkeys. */
  readonly known: readonly string[];
};

export function credentialResource(credential: Credential): CredentialResource {
  const { id, user, type, createdAt } = credential;
  const { name, origin } = credential.type === 'passkey' ? credential : { name: null, origin: null };
  return { id, user, type, name, origin, created_at: isoTime(createdAt) };
}

export function isUsable(credential: Credential, now: number): boolean {
  return credential.type !== 'invitation' || now < credential.expiresAt;
}
