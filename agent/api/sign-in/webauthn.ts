/* Checks what authenticators send. Import this file on demand: its library is large. */
import { verifyAuthenticationResponse, verifyRegistrationResponse } from '@simplewebauthn/server';
import { decodeAttestationObject, decodeClientDataJSON } from '@simplewebauthn/server/helpers';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { credentialEndpoints, sessionEndpoints } from '../../../src/api/endpoints/kith-credentials.ts';
import { PASSKEY_ALGORITHMS } from '../../../src/api/sign-in/credential.ts';
import { allowedOrigins } from '../../../src/api/sign-in/passkey-origin.ts';
import type { Passkey } from '../../../src/ledger/credentials/credential-types.ts';

type UseChallenge = (challenge: string) => boolean;

const ENVELOPE = { type: 'public-key', clientExtensionResults: {} } as const;

/** Rejects with the reason, which is for the log. */
export async function verifyNewPasskey(
  { name, origin, id, client_data, attestation }: BodyOf<typeof credentialEndpoints.addPasskey>,
  useChallenge: UseChallenge,
): Promise<Passkey> {
  mustHaveNoCertificates(attestation);
  const { challenge } = decodeClientDataJSON(client_data);
  const { registrationInfo } = await verifyRegistrationResponse({
    response: {
      ...ENVELOPE,
      id,
      rawId: id,
      response: { clientDataJSON: client_data, attestationObject: attestation },
    },
    expectedChallenge: challenge,
    expectedOrigin: origin,
    expectedRPID: new URL(origin).hostname,
    supportedAlgorithmIDs: [...PASSKEY_ALGORITHMS],
  });
  if (registrationInfo === undefined || !useChallenge(challenge))
    throw new Error('Invalid attestation or challenge');
  const { id: keyId, publicKey } = registrationInfo.credential;
  return { type: 'passkey', keyId, publicKey: Buffer.from(publicKey).toString('base64url'), origin, name };
}

/** Rejects with the reason, which is for the log. */
export async function verifyPasskey(
  { id, client_data, authenticator_data, signature }: BodyOf<typeof sessionEndpoints.withPasskey>,
  { origin, publicKey }: Passkey,
  apiPort: number | undefined,
  useChallenge: UseChallenge,
): Promise<void> {
  const { challenge } = decodeClientDataJSON(client_data);
  const { verified } = await verifyAuthenticationResponse({
    response: {
      ...ENVELOPE,
      id,
      rawId: id,
      response: { clientDataJSON: client_data, authenticatorData: authenticator_data, signature },
    },
    expectedChallenge: challenge,
    expectedOrigin: [...allowedOrigins(origin, apiPort)],
    expectedRPID: new URL(origin).hostname,
    // Peers on two sides of a split cannot agree on a counter, so none is kept.
    credential: { id, publicKey: bytesOf(publicKey), counter: 0 },
  });
  if (!verified || !useChallenge(challenge)) throw new Error('Invalid signature or challenge');
}

/** The dashboard asks for none. The library would download revocation lists from the URLs in them. */
function mustHaveNoCertificates(attestation: string): void {
  const decoded = decodeAttestationObject(bytesOf(attestation));
  const isSelfSigned = decoded.get('fmt') === 'packed' && decoded.get('attStmt').get('x5c') === undefined;
  if (decoded.get('fmt') !== 'none' && !isSelfSigned) throw new Error('Unexpected attestation');
}

function bytesOf(base64url: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(base64url, 'base64url'));
}
