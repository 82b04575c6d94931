import { randomBytes, randomUUID } from 'node:crypto';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { sessionEndpoints } from '../../../src/api/endpoints/kith-credentials.ts';
import { isUsable, type DeviceResource, type SessionResource } from '../../../src/api/sign-in/credential.ts';
import { isoTime } from '../../../src/lib/text/iso-time.ts';
import { tokenHash, tokenText } from '../../../src/api/people/token.ts';
import { mayNameFirstAdmin, mustBeNameOfPerson } from '../../../src/api/people/first-admin.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OpId } from '../../../src/ids.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { plainAddress } from '../../../src/network/routing/client-of.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { issuerOf } from '../sign-in/issuer-of.ts';
import { mustFindCredential, writeUnmarked } from './kith-credentials.ts';

const SESSION_MS = 12 * 3_600_000;
const KEPT_SESSION_MS = 30 * 24 * 3_600_000;
const PURPOSE = 'sign in';

export const sessionRoutes = [
  route(sessionEndpoints.withPassword, withPassword),
  route(sessionEndpoints.withInvitation, withInvitation),
  route(sessionEndpoints.asFirstAdmin, asFirstAdmin),
  route(sessionEndpoints.challenge, ({ api }) =>
    created({ challenge: api.challenges.create(PURPOSE, Date.now()) }),
  ),
  route(sessionEndpoints.withPasskey, withPasskey),
  route(sessionEndpoints.end, end),
];

async function withPassword(
  request: ApiRequest,
  { user, password, device: shown, keep }: BodyOf<typeof sessionEndpoints.withPassword>,
): Promise<Reply<SessionResource & DeviceResource>> {
  const attempt = { user, password, device: shown ?? '', address: addressOf(request) };
  const { proven, device } = await request.api.passwords.check(attempt);
  return created({ ...(await start(request, user, proven, keep === true)), user, device });
}

async function withInvitation(
  request: ApiRequest,
  { user, secret, password, keep }: BodyOf<typeof sessionEndpoints.withInvitation>,
): Promise<Reply<SessionResource & DeviceResource>> {
  const secretHash = tokenHash(secret);
  const found = request
    .view()
    .credentials.find((each) => each.type === 'invitation' && each.secretHash === secretHash);
  if (found?.user !== user || !isUsable(found, Date.now())) {
    throw new PlatformError('forbidden', 'This link has expired or was already used', {
      hint: 'Sign in with your password, or ask an admin for a new link',
    });
  }
  const { hash, device } = await request.api.passwords.seal(user, password);
  await writeUnmarked(request, user, { type: 'invitation.accept', proven: found.op, hash });
  const { op } = mustFindCredential(request, user, 'password');
  return created({ ...(await start(request, user, op, keep === true)), user, device });
}

/** If the agent stops halfway, `kith dashboard` signs in as the new admin, who sets the password under Account. */
async function asFirstAdmin(
  request: ApiRequest,
  { user, password, keep }: BodyOf<typeof sessionEndpoints.asFirstAdmin>,
): Promise<Reply<SessionResource & DeviceResource>> {
  const { api, caller } = request;
  mustBeFirstVisit(request, user);
  const { hash, device } = await api.passwords.seal(user, password);
  const by = { user, pass: issuerOf(request).pass };
  await api.localPeer.command({ type: 'user.first', user }, { user, request: null });
  const verifier = { type: 'password', hash } as const;
  await writeUnmarked(request, user, {
    type: 'credential.set',
    user,
    id: 'password',
    verifier,
    keptToken: null,
    by,
  });
  const session = await start(request, user, mustFindCredential(request, user, 'password').op, keep === true);
  // The link's session still has the host's user.
  const used = request.view().tokens.get(caller.token ?? '');
  if (used?.session !== undefined)
    await api.localPeer.command({ type: 'token.revoke', token: used.token }, BY_KITH);
  return created({ ...session, user, device });
}

function mustBeFirstVisit(request: ApiRequest, user: UserEmail): void {
  if (!mayNameFirstAdmin(request.view(), request.caller))
    throw new PlatformError('conflict', 'This cluster already has users of its own', {
      hint: 'Sign in with your password, or add a user under People',
    });
  mustBeNameOfPerson(request.view(), user);
}

/** Attempts have no limit: a signature cannot be guessed, and a limit would let strangers block the owner. */
async function withPasskey(
  request: ApiRequest,
  body: BodyOf<typeof sessionEndpoints.withPasskey>,
): Promise<Reply<SessionResource>> {
  const { api, message } = request;
  const passkey = request
    .view()
    .credentials.filter((each) => each.type === 'passkey')
    .find(({ keyId }) => keyId === body.id);
  if (passkey === undefined) throw passkeyRejected();
  const { verifyPasskey } = await import('../sign-in/webauthn.ts');
  const use = (challenge: string): boolean => api.challenges.use(PURPOSE, challenge, Date.now());
  await verifyPasskey(body, passkey, message.socket.localPort, use).catch((err: unknown) => {
    api.log.debug({ user: passkey.user, err }, 'passkey rejected');
    throw passkeyRejected();
  });
  return created(await start(request, passkey.user, passkey.op, body.keep === true));
}

/** Other tokens stay valid, because a CLI or another screen may use them too. */
async function end(request: ApiRequest): Promise<Reply<{ readonly revoked: boolean }>> {
  const token = request.view().tokens.get(request.caller.token ?? '');
  if (token?.session === undefined) return ok({ revoked: false });
  await request.command({ type: 'token.revoke', token: token.token });
  return ok({ revoked: true });
}

async function start(
  request: ApiRequest,
  user: UserEmail,
  proven: OpId,
  isKept: boolean,
): Promise<SessionResource> {
  const text = tokenText(randomBytes(32));
  const expiresAt = Date.now() + (isKept ? KEPT_SESSION_MS : SESSION_MS);
  const description = `Signed in from ${addressOf(request)}`;
  await writeUnmarked(request, user, {
    type: 'session.start',
    proven,
    token: randomUUID(),
    hash: tokenHash(text),
    description,
    expiresAt,
  });
  return { token: text, expires_at: isoTime(expiresAt) };
}

/** Ignores `X-Forwarded-For`, which any client can write. */
function addressOf({ message }: ApiRequest): string {
  return plainAddress(message.socket.remoteAddress ?? 'an unknown address');
}

function passkeyRejected(): PlatformError {
  return new PlatformError('forbidden', 'This passkey was not accepted', {
    hint: 'It may have been removed, or added at another address. Try again, or sign in another way',
  });
}
