import { PASSKEY_ALGORITHMS, type SessionResource } from '../../src/api/sign-in/credential.ts';
import { whyNoPasskeys } from '../../src/api/sign-in/passkey-origin.ts';
import { api } from '../lib/api.ts';
import { InputError } from '../parts/form.tsx';

const TYPE = 'public-key';
const PROMPT_MS = 120_000;

export function whyNoPasskeysHere(): string | null {
  return (
    whyNoPasskeys(location.origin) ??
    ('PublicKeyCredential' in window ? null : 'This browser has no passkeys')
  );
}

export async function addPasskey(user: string, name: string): Promise<void> {
  const { challenge, user_handle, known } = await api.post('/kith/account/passkey-options');
  const publicKey: PublicKeyCredentialCreationOptions = {
    challenge: decode(challenge),
    rp: { id: location.hostname, name: 'Kith' },
    user: { id: new TextEncoder().encode(user_handle), name: user, displayName: user },
    pubKeyCredParams: PASSKEY_ALGORITHMS.map((alg) => ({ type: TYPE, alg })),
    excludeCredentials: known.map((id) => ({ type: TYPE, id: decode(id) })),
    // The device remembers the user, so a sign-in names nobody.
    authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
    timeout: PROMPT_MS,
  };
  const { id, response } = await answerOf(navigator.credentials.create({ publicKey }));
  const { clientDataJSON, attestationObject } = response as AuthenticatorAttestationResponse;
  await api.post('/kith/account/passkeys', {
    name,
    origin: location.origin,
    id,
    client_data: encode(clientDataJSON),
    attestation: encode(attestationObject),
  });
}

export async function passkeySession(keep: boolean): Promise<SessionResource> {
  const { challenge } = await api.post('/kith/sessions/challenge');
  const publicKey: PublicKeyCredentialRequestOptions = {
    challenge: decode(challenge),
    rpId: location.hostname,
    userVerification: 'required',
    timeout: PROMPT_MS,
  };
  const { id, response } = await answerOf(navigator.credentials.get({ publicKey }));
  const { clientDataJSON, authenticatorData, signature } = response as AuthenticatorAssertionResponse;
  return api.post('/kith/sessions/passkey', {
    id,
    client_data: encode(clientDataJSON),
    authenticator_data: encode(authenticatorData),
    signature: encode(signature),
    keep,
  });
}

async function answerOf(prompt: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const answer = await prompt.catch((error: unknown) => error);
  if (answer instanceof PublicKeyCredential) return answer;
  if (answer instanceof DOMException && answer.name === 'InvalidStateError')
    throw new InputError('This device already has your passkey');
  throw new InputError(
    'The browser gave no passkey',
    "If you did not cancel, check that this device has a screen lock and trusts the cluster's certificate",
  );
}

function encode(bytes: ArrayBuffer): string {
  const base64 = btoa(String.fromCharCode(...new Uint8Array(bytes)));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

function decode(base64url: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64url.replaceAll('-', '+').replaceAll('_', '/')), (char) =>
    char.charCodeAt(0),
  );
}
